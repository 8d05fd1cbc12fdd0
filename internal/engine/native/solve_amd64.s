#include "go_asm.h"
#include "textflag.h"

// func solveRows(s *unknowns)
TEXT ·solveRows(SB), NOSPLIT, $0-8
	MOVQ   s+0(FP), AX
	MOVQ   unknowns_matrix(AX), R8
	MOVQ   unknowns_x(AX), SI
	MOVQ   unknowns_known(AX), BX
	MOVQ   unknowns_offset+0(AX), R9
	MOVQ   unknowns_offset+8(AX), R10
	MOVQ   unknowns_offset+16(AX), R11
	ADDQ   R8, R9
	ADDQ   R8, R10
	ADDQ   R8, R11
	VXORPD Y0, Y0, Y0
	VXORPD Y1, Y1, Y1
	VXORPD Y2, Y2, Y2
	VXORPD Y3, Y3, Y3
	XORQ   CX, CX

loop:
	VMOVUPD (SI)(CX*8), Y4
	VMULPD  (R8)(CX*8), Y4, Y5
	VADDPD  Y5, Y0, Y0
	VMULPD  (R9)(CX*8), Y4, Y6
	VADDPD  Y6, Y1, Y1
	VMULPD  (R10)(CX*8), Y4, Y7
	VADDPD  Y7, Y2, Y2
	VMULPD  (R11)(CX*8), Y4, Y8
	VADDPD  Y8, Y3, Y3
	ADDQ    $4, CX
	CMPQ    CX, BX
	JLT     loop
	VMOVUPD Y0, (unknowns_lanes+0)(AX)
	VMOVUPD Y1, (unknowns_lanes+32)(AX)
	VMOVUPD Y2, (unknowns_lanes+64)(AX)
	VMOVUPD Y3, (unknowns_lanes+96)(AX)
	VZEROUPPER
	RET

// func solveColumn(s *unknowns)
TEXT ·solveColumn(SB), NOSPLIT, $0-8
	MOVQ   s+0(FP), AX
	MOVQ   unknowns_matrix(AX), R8
	MOVQ   unknowns_x(AX), SI
	MOVQ   unknowns_known(AX), BX
	MOVQ   unknowns_offset+0(AX), R12
	LEAQ   (R12)(R12*2), R13
	VXORPD Y0, Y0, Y0
	XORQ   CX, CX

loop:
	VMOVSD      (R8), X4
	VMOVHPD     (R8)(R12*1), X4, X4
	VMOVSD      (R8)(R12*2), X5
	VMOVHPD     (R8)(R13*1), X5, X5
	VINSERTF128 $1, X5, Y4, Y4
	VMULPD      (SI)(CX*8), Y4, Y4
	VADDPD      Y4, Y0, Y0
	LEAQ        (R8)(R12*4), R8
	ADDQ        $4, CX
	CMPQ        CX, BX
	JLT         loop
	VMOVUPD Y0, (unknowns_lanes+0)(AX)
	VZEROUPPER
	RET
