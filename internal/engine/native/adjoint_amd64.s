#include "go_asm.h"
#include "textflag.h"

// A vector holds four neighbouring elements of a row. They are read twice, which takes the processor less than to keep them.

// ROW adds what a row gives to y, in Y9, and to its own sum; x is in Y8, and the row's element of x in scale.
#define ROW(row, scale, sum) \
	VMULPD (row)(CX*1), scale, Y11 \
	VADDPD Y11, Y9, Y9             \
	VMULPD (row)(CX*1), Y8, Y10    \
	VADDPD Y10, sum, sum

// CORNER is ROW where the row, in Y10, ends with the last of the elements in keep. What it gives y goes to scale.
#define CORNER(scale, sum, keep) \
	VMULPD   Y10, scale, scale     \
	VMULPD   Y8, Y10, Y10          \
	VBLENDPD $keep, Y10, Y12, Y10  \
	VADDPD   Y10, sum, sum

// HALVES puts l0+l2 and l1+l3 of two rows into a.
#define HALVES(a, b) \
	VPERM2F128 $0x21, b, a, Y10 \
	VBLENDPD   $12, b, a, a     \
	VADDPD     Y10, a, a

// func adjointRows(c *column)
TEXT ·adjointRows(SB), NOSPLIT, $0-8
	MOVQ   c+0(FP), AX
	MOVQ   column_rows+0(AX), R8
	MOVQ   column_rows+8(AX), R9
	MOVQ   column_rows+16(AX), R10
	MOVQ   column_rows+24(AX), R11
	MOVQ   column_x(AX), SI
	MOVQ   column_y(AX), DI
	MOVQ   column_first(AX), BX
	MOVQ   column_groups(AX), DX
	MOVQ   column_stride(AX), R12
	VXORPD Y12, Y12, Y12

group:
	VBROADCASTSD (SI)(BX*1), Y0
	VBROADCASTSD 8(SI)(BX*1), Y1
	VBROADCASTSD 16(SI)(BX*1), Y2
	VBROADCASTSD 24(SI)(BX*1), Y3
	VXORPD       Y4, Y4, Y4
	VXORPD       Y5, Y5, Y5
	VXORPD       Y6, Y6, Y6
	VXORPD       Y7, Y7, Y7
	XORQ         CX, CX
	CMPQ         CX, BX
	JGE          corner

loop:
	VMOVUPD (SI)(CX*1), Y8
	VMOVUPD (R8)(CX*1), Y10
	VMULPD  Y0, Y10, Y11
	VADDPD  (DI)(CX*1), Y11, Y9
	VMULPD  Y8, Y10, Y10
	VADDPD  Y10, Y4, Y4
	ROW(R9, Y1, Y5)
	ROW(R10, Y2, Y6)
	ROW(R11, Y3, Y7)
	VMOVUPD Y9, (DI)(CX*1)
	ADDQ    $32, CX
	CMPQ    CX, BX
	JLT     loop

corner:
	VMOVUPD     (SI)(CX*1), Y8
	VMOVSD      (R8)(CX*1), X10
	CORNER(Y0, Y4, 1)
	VMOVUPD     (R9)(CX*1), X10
	CORNER(Y1, Y5, 3)
	VMOVUPD     (R10)(CX*1), X10
	VMOVSD      16(R10)(CX*1), X11
	VINSERTF128 $1, X11, Y10, Y10
	CORNER(Y2, Y6, 7)
	VMOVUPD     (R11)(CX*1), Y10
	CORNER(Y3, Y7, 15)

	// the sums of the four rows
	HALVES(Y4, Y6)
	HALVES(Y5, Y7)
	VUNPCKLPD Y5, Y4, Y8
	VUNPCKHPD Y5, Y4, Y9
	VADDPD    Y9, Y8, Y8

	// An element gets the product on the diagonal, the sum of its row, then the products of the rows below.
	VBLENDPD $2, Y1, Y0, Y9
	VBLENDPD $4, Y2, Y9, Y9
	VBLENDPD $8, Y3, Y9, Y9
	VADDPD   Y12, Y9, Y9
	VADDPD   Y8, Y9, Y9
	VBLENDPD $1, Y1, Y12, Y1
	VADDPD   Y1, Y9, Y9
	VBLENDPD $3, Y2, Y12, Y2
	VADDPD   Y2, Y9, Y9
	VBLENDPD $7, Y3, Y12, Y3
	VADDPD   Y3, Y9, Y9
	VMOVUPD  Y9, (DI)(CX*1)

	LEAQ (R8)(R12*4), R8
	LEAQ (R9)(R12*4), R9
	LEAQ (R10)(R12*4), R10
	LEAQ (R11)(R12*4), R11
	ADDQ $32, BX
	DECQ DX
	JNZ  group
	VZEROUPPER
	RET

// func adjointScale(c *column)
TEXT ·adjointScale(SB), NOSPLIT, $0-8
	MOVQ         c+0(FP), AX
	MOVQ         column_rows+0(AX), R8
	MOVQ         column_stride(AX), R12
	MOVQ         column_x(AX), SI
	MOVQ         column_y(AX), DI
	MOVQ         column_groups(AX), DX
	VBROADCASTSD column_pivot(AX), Y15
	VXORPD       Y14, Y14, Y14
	LEAQ         (R12)(R12*2), R13

scale:
	VMOVSD       (R8), X0
	VMOVHPD      (R8)(R12*1), X0, X0
	VMOVSD       (R8)(R12*2), X1
	VMOVHPD      (R8)(R13*1), X1, X1
	VINSERTF128  $1, X1, Y0, Y0
	VSUBPD       (DI), Y0, Y0
	VDIVPD       Y15, Y0, Y0
	VMULPD       (SI), Y0, Y1
	VADDPD       Y1, Y14, Y14
	VMOVSD       X0, (R8)
	VMOVHPD      X0, (R8)(R12*1)
	VEXTRACTF128 $1, Y0, X1
	VMOVSD       X1, (R8)(R12*2)
	VMOVHPD      X1, (R8)(R13*1)
	LEAQ         (R8)(R12*4), R8
	ADDQ         $32, SI
	ADDQ         $32, DI
	DECQ         DX
	JNZ          scale
	VMOVUPD      Y14, column_lanes(AX)
	VZEROUPPER
	RET

// func adjointGather(c *column)
TEXT ·adjointGather(SB), NOSPLIT, $0-8
	MOVQ c+0(FP), AX
	MOVQ column_rows+0(AX), R8
	MOVQ column_stride(AX), R12
	MOVQ column_x(AX), SI
	MOVQ column_groups(AX), DX
	LEAQ (R12)(R12*2), R13

gather:
	VMOVSD      (R8), X0
	VMOVHPD     (R8)(R12*1), X0, X0
	VMOVSD      (R8)(R12*2), X1
	VMOVHPD     (R8)(R13*1), X1, X1
	VINSERTF128 $1, X1, Y0, Y0
	VMOVUPD     Y0, (SI)
	LEAQ        (R8)(R12*4), R8
	ADDQ        $32, SI
	DECQ        DX
	JNZ         gather
	VZEROUPPER
	RET
