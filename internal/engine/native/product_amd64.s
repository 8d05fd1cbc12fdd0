#include "go_asm.h"
#include "textflag.h"

#define BEGIN \
	MOVQ tile_a(AX), SI       \
	MOVQ tile_b(AX), BX       \
	MOVQ tile_out(AX), DI     \
	MOVQ tile_rows+0(AX), R8  \
	MOVQ tile_rows+8(AX), R9  \
	MOVQ tile_rows+16(AX), R10 \
	MOVQ tile_nextA(AX), R11  \
	MOVQ tile_nextB(AX), R12  \
	MOVQ tile_nextOut(AX), R13 \
	MOVQ tile_count(AX), CX   \
	VXORPD Y0, Y0, Y0 \
	VXORPD Y1, Y1, Y1 \
	VXORPD Y2, Y2, Y2 \
	VXORPD Y3, Y3, Y3 \
	VXORPD Y4, Y4, Y4 \
	VXORPD Y5, Y5, Y5 \
	VXORPD Y6, Y6, Y6 \
	VXORPD Y7, Y7, Y7

// ROW adds an element of a times the two vectors of b to the sums of its row.
#define ROW(element, b0, b1, x, y, s0, s1) \
	VBROADCASTSD element, x \
	VMULPD       b0, x, y   \
	VADDPD       y, s0, s0  \
	VMULPD       b1, x, x   \
	VADDPD       x, s1, s1

#define STORE(s0, s1, second) \
	VMOVUPD s0, (DI)       \
	VMOVUPD s1, second(DI) \
	ADDQ    R13, DI

// func tileAVX2(t *tile)
TEXT ·tileAVX2(SB), NOSPLIT, $0-8
	MOVQ t+0(FP), AX
	BEGIN

loop:
	VMOVUPD (BX), Y8
	VMOVUPD 32(BX), Y9
	ROW((SI), Y8, Y9, Y10, Y11, Y0, Y1)
	ROW((SI)(R8*1), Y8, Y9, Y12, Y13, Y2, Y3)
	ROW((SI)(R9*1), Y8, Y9, Y10, Y11, Y4, Y5)
	ROW((SI)(R10*1), Y8, Y9, Y12, Y13, Y6, Y7)
	ADDQ    R11, SI
	ADDQ    R12, BX
	DECQ    CX
	JNZ     loop
	STORE(Y0, Y1, 32)
	STORE(Y2, Y3, 32)
	STORE(Y4, Y5, 32)
	STORE(Y6, Y7, 32)
	VZEROUPPER
	RET

// func tileAVX512(t *tile)
TEXT ·tileAVX512(SB), NOSPLIT, $0-8
	MOVQ t+0(FP), AX
	BEGIN

loop:
	VMOVUPD (BX), Z8
	VMOVUPD 64(BX), Z9
	ROW((SI), Z8, Z9, Z10, Z11, Z0, Z1)
	ROW((SI)(R8*1), Z8, Z9, Z12, Z13, Z2, Z3)
	ROW((SI)(R9*1), Z8, Z9, Z10, Z11, Z4, Z5)
	ROW((SI)(R10*1), Z8, Z9, Z12, Z13, Z6, Z7)
	ADDQ    R11, SI
	ADDQ    R12, BX
	DECQ    CX
	JNZ     loop
	STORE(Z0, Z1, 64)
	STORE(Z2, Z3, 64)
	STORE(Z4, Z5, 64)
	STORE(Z6, Z7, 64)
	VZEROUPPER
	RET

// func joinTiles(first *float64, bytes int)
TEXT ·joinTiles(SB), NOSPLIT, $0-16
	MOVQ first+0(FP), SI
	MOVQ bytes+8(FP), BX
	LEAQ (BX)(BX*2), R8
	LEAQ (SI)(BX*1), CX

loop:
	VMOVUPD (SI), Y0
	VMOVUPD (SI)(BX*1), Y1
	VADDPD  (SI)(BX*2), Y0, Y0
	VADDPD  (SI)(R8*1), Y1, Y1
	VADDPD  Y1, Y0, Y0
	VMOVUPD Y0, (SI)
	ADDQ    $32, SI
	CMPQ    SI, CX
	JNE     loop
	VZEROUPPER
	RET
