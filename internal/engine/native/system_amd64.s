#include "go_asm.h"
#include "textflag.h"

// TERM adds a coefficient times a known row to the sums of its lane.
#define TERM(size, k, x, y, s0, s1) \
	VBROADCASTSD (SI), x                    \
	VMULPD       (2*k*size)(BX), x, y       \
	VADDPD       y, s0, s0                  \
	VMULPD       (2*k*size+size)(BX), x, x  \
	VADDPD       x, s1, s1                  \
	ADDQ         R8, SI

// QUOTIENT replaces a right-hand side b by (b - ((l0+l2) + (l1+l3))) / pivot.
#define QUOTIENT(b, pivot, l0, l1, l2, l3) \
	VADDPD  l2, l0, l0    \
	VADDPD  l3, l1, l1    \
	VADDPD  l1, l0, l0    \
	VMOVUPD b, l1         \
	VSUBPD  l0, l1, l1    \
	VDIVPD  pivot, l1, l1 \
	VMOVUPD l1, b

// EQUATION is the body for vectors of a size in bytes: lane k is in a_k and b_k.
#define EQUATION(size, a0, a1, a2, a3, b0, b1, b2, b3, x, y) \
	MOVQ   equation_a(AX), SI              \
	MOVQ   equation_known(AX), BX          \
	MOVQ   equation_row(AX), DI            \
	MOVQ   equation_nextA(AX), R8          \
	MOVQ   equation_count(AX), CX          \
	VXORPD Y0, Y0, Y0                      \
	VXORPD Y1, Y1, Y1                      \
	VXORPD Y2, Y2, Y2                      \
	VXORPD Y3, Y3, Y3                      \
	VXORPD Y4, Y4, Y4                      \
	VXORPD Y5, Y5, Y5                      \
	VXORPD Y6, Y6, Y6                      \
	VXORPD Y7, Y7, Y7                      \
loop:                                      \
	CMPQ CX, $4                            \
	JLT  rest                              \
	TERM(size, 0, x, y, a0, b0)            \
	TERM(size, 1, x, y, a1, b1)            \
	TERM(size, 2, x, y, a2, b2)            \
	TERM(size, 3, x, y, a3, b3)            \
	ADDQ $(8*size), BX                     \
	SUBQ $4, CX                            \
	JMP  loop                              \
rest:                                      \
	CMPQ CX, $1                            \
	JLT  done                              \
	TERM(size, 0, x, y, a0, b0)            \
	CMPQ CX, $2                            \
	JLT  done                              \
	TERM(size, 1, x, y, a1, b1)            \
	CMPQ CX, $3                            \
	JLT  done                              \
	TERM(size, 2, x, y, a2, b2)            \
done:                                      \
	VBROADCASTSD equation_pivot(AX), x     \
	QUOTIENT((DI), x, a0, a1, a2, a3)      \
	QUOTIENT(size(DI), x, b0, b1, b2, b3)  \
	VZEROUPPER

// func equationAVX2(e *equation)
TEXT ·equationAVX2(SB), NOSPLIT, $0-8
	MOVQ e+0(FP), AX
	EQUATION(32, Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y8, Y9)
	RET

// func equationAVX512(e *equation)
TEXT ·equationAVX512(SB), NOSPLIT, $0-8
	MOVQ e+0(FP), AX
	EQUATION(64, Z0, Z1, Z2, Z3, Z4, Z5, Z6, Z7, Z8, Z9)
	RET
