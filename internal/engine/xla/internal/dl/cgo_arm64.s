//go:build cgo && (linux || darwin)

#include "textflag.h"

// invoke is a C function, void(frame *): it calls frame.fn with frame.a, frame.b and frame.c, and stores what it returns in frame.result.
TEXT invoke<>(SB), NOSPLIT|NOFRAME, $0
	SUB  $16, RSP
	STP  (R19, R30), (RSP)
	MOVD R0, R19
	MOVD 0(R19), R9
	MOVD 8(R19), R0
	MOVD 16(R19), R1
	MOVD 32(R19), R2
	CALL (R9)
	MOVD R0, 24(R19)
	LDP  (RSP), (R19, R30)
	ADD  $16, RSP
	RET

GLOBL ·invokeAt(SB), RODATA, $8
DATA  ·invokeAt(SB)/8, $invoke<>(SB)
