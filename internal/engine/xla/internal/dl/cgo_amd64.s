//go:build cgo && (linux || darwin)

#include "textflag.h"

// invoke is a C function, void(frame *): it calls frame.fn with frame.a, frame.b and frame.c, and stores what it returns in frame.result.
TEXT invoke<>(SB), NOSPLIT|NOFRAME, $0
	PUSHQ BX // the stack is aligned with it, as C wants it
	MOVQ  DI, BX
	MOVQ  0(BX), AX
	MOVQ  8(BX), DI
	MOVQ  16(BX), SI
	MOVQ  32(BX), DX
	CALL  AX
	MOVQ  AX, 24(BX)
	POPQ  BX
	RET

GLOBL ·invokeAt(SB), RODATA, $8
DATA  ·invokeAt(SB)/8, $invoke<>(SB)
