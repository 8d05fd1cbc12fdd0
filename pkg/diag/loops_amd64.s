// AVX versions of the loops in loops.go, which documents them.

#include "textflag.h"

// func shiftedSumAVX(sums *[lanes]float64, x []float64, m float64)
TEXT ·shiftedSumAVX(SB), NOSPLIT, $0-40
	MOVQ         sums+0(FP), DI
	MOVQ         x_base+8(FP), SI
	MOVQ         x_len+16(FP), CX
	VBROADCASTSD m+32(FP), Y1
	VXORPD       Y0, Y0, Y0

loop:
	VMOVUPD (SI), Y2
	VSUBPD  Y1, Y2, Y2
	VADDPD  Y2, Y0, Y0
	ADDQ    $32, SI
	SUBQ    $4, CX
	JNZ     loop
	VMOVUPD Y0, (DI)
	VZEROUPPER
	RET

// func squaredDistancesAVX(sums *[lanes]float64, x []float64, m float64)
TEXT ·squaredDistancesAVX(SB), NOSPLIT, $0-40
	MOVQ         sums+0(FP), DI
	MOVQ         x_base+8(FP), SI
	MOVQ         x_len+16(FP), CX
	VBROADCASTSD m+32(FP), Y1
	VXORPD       Y0, Y0, Y0

loop:
	VMOVUPD (SI), Y2
	VSUBPD  Y1, Y2, Y2
	VMULPD  Y2, Y2, Y2
	VADDPD  Y2, Y0, Y0
	ADDQ    $32, SI
	SUBQ    $4, CX
	JNZ     loop
	VMOVUPD Y0, (DI)
	VZEROUPPER
	RET

// func subtractAVX(dst, x []float64, m float64)
TEXT ·subtractAVX(SB), NOSPLIT, $0-56
	MOVQ         dst_base+0(FP), DI
	MOVQ         x_base+24(FP), SI
	MOVQ         x_len+32(FP), CX
	VBROADCASTSD m+48(FP), Y1

loop:
	VMOVUPD (SI), Y2
	VSUBPD  Y1, Y2, Y2
	VMOVUPD Y2, (DI)
	ADDQ    $32, SI
	ADDQ    $32, DI
	SUBQ    $4, CX
	JNZ     loop
	VZEROUPPER
	RET

// func extentAVX(ends *[2][lanes]float64, x []float64) (hasNaN bool)
TEXT ·extentAVX(SB), NOSPLIT, $0-33
	MOVQ    ends+0(FP), DI
	MOVQ    x_base+8(FP), SI
	MOVQ    x_len+16(FP), CX
	VMOVUPD (SI), Y0
	VMOVUPD Y0, Y1
	VXORPD  Y2, Y2, Y2

loop:
	VMOVUPD   (SI), Y3
	VMINPD    Y3, Y0, Y0
	VMAXPD    Y3, Y1, Y1
	VCMPPD    $3, Y3, Y3, Y3 // unordered
	VORPD     Y3, Y2, Y2
	ADDQ      $32, SI
	SUBQ      $4, CX
	JNZ       loop
	VMOVUPD   Y0, (DI)
	VMOVUPD   Y1, 32(DI)
	VMOVMSKPD Y2, AX
	TESTL     AX, AX
	SETNE     hasNaN+32(FP)
	VZEROUPPER
	RET

// func maskWithinAVX(x []float64, low, high float64) uint64
TEXT ·maskWithinAVX(SB), NOSPLIT, $0-48
	MOVQ         x_base+0(FP), SI
	MOVQ         x_len+8(FP), CX
	VBROADCASTSD low+24(FP), Y0
	VBROADCASTSD high+32(FP), Y1
	XORL         AX, AX

loop:
	VMOVUPD   -32(SI)(CX*8), Y2
	VCMPPD    $1, Y0, Y2, Y3 // x < low
	VCMPPD    $2, Y1, Y2, Y2 // x ≤ high
	VANDNPD   Y2, Y3, Y2
	VMOVMSKPD Y2, BX
	SHLQ      $4, AX
	ORQ       BX, AX
	SUBQ      $4, CX
	JNZ       loop
	MOVQ      AX, ret+40(FP)
	VZEROUPPER
	RET

// func productsAVX(sums *[widestProducts]float64, x, y []float64)
TEXT ·productsAVX(SB), NOSPLIT, $0-56
	MOVQ   sums+0(FP), DI
	MOVQ   x_base+8(FP), SI
	MOVQ   x_len+16(FP), CX
	MOVQ   y_base+32(FP), DX
	VXORPD Y0, Y0, Y0
	VXORPD Y1, Y1, Y1
	VXORPD Y2, Y2, Y2
	VXORPD Y3, Y3, Y3

loop:
	VBROADCASTSD (SI), Y4
	VMULPD       (DX), Y4, Y5
	VMULPD       32(DX), Y4, Y6
	VMULPD       64(DX), Y4, Y7
	VMULPD       96(DX), Y4, Y8
	VADDPD       Y5, Y0, Y0
	VADDPD       Y6, Y1, Y1
	VADDPD       Y7, Y2, Y2
	VADDPD       Y8, Y3, Y3
	ADDQ         $8, SI
	ADDQ         $8, DX
	DECQ         CX
	JNZ          loop
	VMOVUPD      Y0, (DI)
	VMOVUPD      Y1, 32(DI)
	VMOVUPD      Y2, 64(DI)
	VMOVUPD      Y3, 96(DI)
	VZEROUPPER
	RET
