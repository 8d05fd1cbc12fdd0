#include "go_asm.h"
#include "textflag.h"

// Vectors hold the four lanes of a sum, so that four rows of a matrix by two of its columns are eight sums in registers.

// TRANSPOSE turns four rows a, b, c, d into four columns; t0 to t3 are lost.
#define TRANSPOSE(a, b, c, d, t0, t1, t2, t3) \
	VUNPCKLPD b, a, t0 \
	VUNPCKHPD b, a, t1 \
	VUNPCKLPD d, c, t2 \
	VUNPCKHPD d, c, t3 \
	VPERM2F128 $0x20, t2, t0, a \
	VPERM2F128 $0x20, t3, t1, b \
	VPERM2F128 $0x31, t2, t0, c \
	VPERM2F128 $0x31, t3, t1, d

// ADDPRODUCT adds factor·x to a lane.
#define ADDPRODUCT(factor, x, lane) \
	VBROADCASTSD factor(AX), Y8 \
	VMULPD       Y8, x, Y8      \
	VADDPD       Y8, lane, lane

// QUOTIENT puts (a - ((l0+l2) + (l1+l3))) / pivot into to; the lanes are lost.
#define QUOTIENT(a, l0, l1, l2, l3, pivot, to) \
	VADDPD       l2, l0, l0    \
	VADDPD       l3, l1, l1    \
	VADDPD       l1, l0, l0    \
	VMOVUPD      a, l1         \
	VSUBPD       l0, l1, l1    \
	VBROADCASTSD pivot(AX), Y8 \
	VDIVPD       Y8, l1, to

// ROW adds the products of a row with the two columns in Y8 and Y9 to their sums.
#define ROW(row, s0, s1) \
	VMOVUPD (row)(CX*1), Y10 \
	VMULPD  Y8, Y10, Y11     \
	VADDPD  Y11, s0, s0      \
	VMULPD  Y9, Y10, Y10     \
	VADDPD  Y10, s1, s1

// DOTS writes the sums of the four rows with the columns at R12 and R13: Y0, Y2, Y4, Y6 and Y1, Y3, Y5, Y7.
#define DOTS(loop, done) \
	VXORPD  Y0, Y0, Y0       \
	VXORPD  Y1, Y1, Y1       \
	VXORPD  Y2, Y2, Y2       \
	VXORPD  Y3, Y3, Y3       \
	VXORPD  Y4, Y4, Y4       \
	VXORPD  Y5, Y5, Y5       \
	VXORPD  Y6, Y6, Y6       \
	VXORPD  Y7, Y7, Y7       \
	XORQ    CX, CX           \
	CMPQ    CX, BX           \
	JGE     done             \
loop:                        \
	VMOVUPD (R12)(CX*1), Y8  \
	VMOVUPD (R13)(CX*1), Y9  \
	ROW(R8, Y0, Y1)          \
	ROW(R9, Y2, Y3)          \
	ROW(R10, Y4, Y5)         \
	ROW(R11, Y6, Y7)         \
	ADDQ    $32, CX          \
	CMPQ    CX, BX           \
	JLT     loop             \
done:

// func factorRows(p *panel)
TEXT ·factorRows(SB), NOSPLIT, $128-8
	MOVQ p+0(FP), AX
	MOVQ panel_rows(AX), R8
	MOVQ panel_a(AX), SI
	MOVQ panel_before(AX), BX
	MOVQ panel_groups(AX), DX

group:
	MOVQ panel_offset+0(AX), R9
	MOVQ panel_offset+8(AX), R10
	MOVQ panel_offset+16(AX), R11

	// A's block, column by column
	VMOVUPD (SI), Y0
	VMOVUPD (SI)(R9*1), Y1
	VMOVUPD (SI)(R10*1), Y2
	VMOVUPD (SI)(R11*1), Y3
	TRANSPOSE(Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y7)
	VMOVUPD Y0, a0-128(SP)
	VMOVUPD Y1, a1-96(SP)
	VMOVUPD Y2, a2-64(SP)
	VMOVUPD Y3, a3-32(SP)

	ADDQ R8, R9
	ADDQ R8, R10
	ADDQ R8, R11
	MOVQ panel_top(AX), R12
	MOVQ panel_stride(AX), DI
	LEAQ (R12)(DI*1), R13
	DOTS(first, firstDone)
	TRANSPOSE(Y0, Y2, Y4, Y6, Y8, Y9, Y10, Y11)
	QUOTIENT(a0-128(SP), Y0, Y2, Y4, Y6, panel_pivot+0, Y12)
	TRANSPOSE(Y1, Y3, Y5, Y7, Y8, Y9, Y10, Y11)
	ADDPRODUCT(panel_cross+0, Y12, Y1)
	QUOTIENT(a1-96(SP), Y1, Y3, Y5, Y7, panel_pivot+8, Y13)

	LEAQ (R13)(DI*1), R12
	LEAQ (R12)(DI*1), R13
	DOTS(second, secondDone)
	TRANSPOSE(Y0, Y2, Y4, Y6, Y8, Y9, Y10, Y11)
	ADDPRODUCT(panel_cross+8, Y12, Y0)
	ADDPRODUCT(panel_cross+16, Y13, Y2)
	QUOTIENT(a2-64(SP), Y0, Y2, Y4, Y6, panel_pivot+16, Y14)
	TRANSPOSE(Y1, Y3, Y5, Y7, Y8, Y9, Y10, Y11)
	ADDPRODUCT(panel_cross+24, Y12, Y1)
	ADDPRODUCT(panel_cross+32, Y13, Y3)
	ADDPRODUCT(panel_cross+40, Y14, Y5)
	QUOTIENT(a3-32(SP), Y1, Y3, Y5, Y7, panel_pivot+24, Y15)

	TRANSPOSE(Y12, Y13, Y14, Y15, Y8, Y9, Y10, Y11)
	VMOVUPD Y12, (R8)(BX*1)
	VMOVUPD Y13, (R9)(BX*1)
	VMOVUPD Y14, (R10)(BX*1)
	VMOVUPD Y15, (R11)(BX*1)

	LEAQ (R8)(DI*4), R8
	LEAQ (SI)(DI*4), SI
	DECQ DX
	JNZ  group
	VZEROUPPER
	RET

// SQUARE adds the products of row x with itself and those before it.
#define PRODUCT(x, y, sum) \
	VMULPD y, x, Y14  \
	VADDPD Y14, sum, sum

// func factorDots(p *panel)
TEXT ·factorDots(SB), NOSPLIT, $0-8
	MOVQ   p+0(FP), AX
	MOVQ   panel_top(AX), R8
	MOVQ   panel_before(AX), BX
	MOVQ   panel_offset+0(AX), R9
	MOVQ   panel_offset+8(AX), R10
	MOVQ   panel_offset+16(AX), R11
	ADDQ   R8, R9
	ADDQ   R8, R10
	ADDQ   R8, R11
	VXORPD Y0, Y0, Y0
	VXORPD Y1, Y1, Y1
	VXORPD Y2, Y2, Y2
	VXORPD Y3, Y3, Y3
	VXORPD Y4, Y4, Y4
	VXORPD Y5, Y5, Y5
	VXORPD Y6, Y6, Y6
	VXORPD Y7, Y7, Y7
	VXORPD Y8, Y8, Y8
	VXORPD Y9, Y9, Y9
	XORQ   CX, CX
	CMPQ   CX, BX
	JGE    done

loop:
	VMOVUPD (R8)(CX*1), Y10
	VMOVUPD (R9)(CX*1), Y11
	VMOVUPD (R10)(CX*1), Y12
	VMOVUPD (R11)(CX*1), Y13
	PRODUCT(Y10, Y10, Y0)
	PRODUCT(Y11, Y10, Y1)
	PRODUCT(Y11, Y11, Y2)
	PRODUCT(Y12, Y10, Y3)
	PRODUCT(Y12, Y11, Y4)
	PRODUCT(Y12, Y12, Y5)
	PRODUCT(Y13, Y10, Y6)
	PRODUCT(Y13, Y11, Y7)
	PRODUCT(Y13, Y12, Y8)
	PRODUCT(Y13, Y13, Y9)
	ADDQ    $32, CX
	CMPQ    CX, BX
	JLT     loop

done:
	VMOVUPD Y0, (panel_lanes+0)(AX)
	VMOVUPD Y1, (panel_lanes+32)(AX)
	VMOVUPD Y2, (panel_lanes+64)(AX)
	VMOVUPD Y3, (panel_lanes+96)(AX)
	VMOVUPD Y4, (panel_lanes+128)(AX)
	VMOVUPD Y5, (panel_lanes+160)(AX)
	VMOVUPD Y6, (panel_lanes+192)(AX)
	VMOVUPD Y7, (panel_lanes+224)(AX)
	VMOVUPD Y8, (panel_lanes+256)(AX)
	VMOVUPD Y9, (panel_lanes+288)(AX)
	VZEROUPPER
	RET
