//go:build linux || darwin || freebsd || windows

#include "textflag.h"

// The code runs on the goroutine's stack, where it puts only return addresses, and never calls the system. So the same
// convention serves all systems: Go's ABI0, in which no register but SP and BP is preserved. The runtime does not preempt
// a goroutine outside of Go's own code, neither by a signal nor, on Windows, by SuspendThread.

// func enter(code, memory unsafe.Pointer, first int)
TEXT ·enter(SB), NOSPLIT, $8-24
	MOVQ code+0(FP), AX
	MOVQ memory+8(FP), DI
	MOVQ first+16(FP), SI
	CALL AX
	VZEROUPPER
	RET
