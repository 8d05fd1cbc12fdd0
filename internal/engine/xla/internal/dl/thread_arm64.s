//go:build linux && !cgo

#include "go_asm.h"
#include "textflag.h"

#define futex $98
#define rt_sigprocmask $135

// func on(t *thread, c *call)
TEXT ·on(SB), NOSPLIT, $16-16
	MOVD t+0(FP), R19 // C's functions keep R19 to R28
	MOVD c+8(FP), R20
	MOVD RSP, R21

	MOVD rt_sigprocmask, R8
	MOVD $2, R0 // the mask becomes
	MOVD $every<>(SB), R1
	ADD  $thread_signals, R19, R2
	MOVD $8, R3
	SVC
	MRS  TPIDR_EL0, R22
	MOVD thread_memory(R19), R9
	MSR  R9, TPIDR_EL0
	MOVD thread_stack(R19), R9
	MOVD R9, RSP

	MOVD call_a(R20), R0
	MOVD call_b(R20), R1
	MOVD call_c(R20), R2
	MOVD call_d(R20), R3
	MOVD call_fn(R20), R9
	CALL (R9)
	MOVD R0, call_result(R20)

	MOVD R21, RSP
	MSR  R22, TPIDR_EL0
	MOVD rt_sigprocmask, R8
	MOVD $2, R0
	ADD  $thread_signals, R19, R1
	MOVD ZR, R2
	MOVD $8, R3
	SVC
	RET

// every is the set of all signals.
GLOBL every<>(SB), RODATA, $8
DATA  every<>(SB)/8, $-1

// lend is a C function, void *(thread *), that never returns.
TEXT lend<>(SB), NOSPLIT|NOFRAME, $0
	MOVD  R0, R19
	MRS   TPIDR_EL0, R9
	MOVD  R9, thread_memory(R19)
	MOVD  RSP, R9
	SUB   $256, R9
	MOVD  R9, thread_stack(R19)
	ADD   $thread_lends, R19, R20
	MOVD  $1, R9
	STLRW R9, (R20)
	MOVD  futex, R8
	MOVD  R20, R0
	MOVD  $129, R1 // wake
	MOVD  $1, R2
	SVC

wait:
	MOVD futex, R8
	MOVD R20, R0
	MOVD $128, R1 // wait while it is 1: for ever
	MOVD $1, R2
	MOVD ZR, R3
	SVC
	JMP  wait

// hold is where the dynamic loader takes the program to begin.
TEXT hold<>(SB), NOSPLIT|NOFRAME, $0
	MOVD $·first(SB), R0
	JMP  lend<>(SB)

// func clone(stack, entry uintptr) int
TEXT ·clone(SB), NOSPLIT, $0-24
	MOVD $0x50f00, R0 // CLONE_VM | FS | FILES | SIGHAND | THREAD | SYSVSEM
	MOVD stack+0(FP), R1
	MOVD entry+8(FP), R9
	MOVD ZR, R2
	MOVD ZR, R3
	MOVD ZR, R4
	MOVD $220, R8
	SVC
	CBZ  R0, begun
	MOVD R0, ret+16(FP)
	RET

begun:
	MOVD ZR, R29
	MOVD ZR, R30
	JMP  (R9)

GLOBL ·lendAt(SB), RODATA, $8
DATA  ·lendAt(SB)/8, $lend<>(SB)
GLOBL ·holdAt(SB), RODATA, $8
DATA  ·holdAt(SB)/8, $hold<>(SB)
