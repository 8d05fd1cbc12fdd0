//go:build linux && !cgo

#include "go_asm.h"
#include "textflag.h"

#define futex $202
#define rt_sigprocmask $14
#define arch_prctl $158
#define ARCH_SET_FS $0x1002
#define ARCH_GET_FS $0x1003

// func on(t *thread, c *call)
TEXT ·on(SB), NOSPLIT, $0-16
	MOVQ t+0(FP), BX // C's functions keep BX, BP and R12 to R15
	MOVQ c+8(FP), R12
	MOVQ SP, R13

	MOVL rt_sigprocmask, AX
	MOVL $2, DI // the mask becomes
	LEAQ every<>(SB), SI
	LEAQ thread_signals(BX), DX
	MOVL $8, R10
	SYSCALL
	MOVQ thread_memory(BX), SI
	CMPB ·registerWritable(SB), $0
	JEQ  slowly
	RDFSBASEQ AX
	MOVQ AX, thread_own(BX)
	WRFSBASEQ SI
	JMP  lent

slowly:
	MOVL arch_prctl, AX
	MOVL ARCH_GET_FS, DI
	LEAQ thread_own(BX), SI
	SYSCALL
	MOVL arch_prctl, AX
	MOVL ARCH_SET_FS, DI
	MOVQ thread_memory(BX), SI
	SYSCALL

lent:
	MOVQ thread_stack(BX), SP

	MOVQ call_a(R12), DI
	MOVQ call_b(R12), SI
	MOVQ call_c(R12), DX
	MOVQ call_d(R12), CX
	MOVQ call_fn(R12), AX
	CALL AX
	MOVQ AX, call_result(R12)

	MOVQ R13, SP
	MOVQ thread_own(BX), SI
	CMPB ·registerWritable(SB), $0
	JEQ  slowlyBack
	WRFSBASEQ SI
	JMP  back

slowlyBack:
	MOVL arch_prctl, AX
	MOVL ARCH_SET_FS, DI
	SYSCALL

back:
	MOVL rt_sigprocmask, AX
	MOVL $2, DI
	LEAQ thread_signals(BX), SI
	XORL DX, DX
	MOVL $8, R10
	SYSCALL
	RET

// every is the set of all signals.
GLOBL every<>(SB), RODATA, $8
DATA  every<>(SB)/8, $-1

// lend is a C function, void *(thread *), that never returns.
TEXT lend<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ DI, BX
	MOVL arch_prctl, AX
	MOVL ARCH_GET_FS, DI
	LEAQ thread_memory(BX), SI
	SYSCALL
	MOVQ SP, AX
	SUBQ $256, AX
	ANDQ $~15, AX
	MOVQ AX, thread_stack(BX)
	MOVL $1, thread_lends(BX)
	MOVL futex, AX
	LEAQ thread_lends(BX), DI
	MOVL $129, SI // wake
	MOVL $1, DX
	SYSCALL

wait:
	MOVL futex, AX
	LEAQ thread_lends(BX), DI
	MOVL $128, SI // wait while it is 1: for ever
	MOVL $1, DX
	XORL R10, R10
	SYSCALL
	JMP  wait

// hold is where the dynamic loader takes the program to begin.
TEXT hold<>(SB), NOSPLIT|NOFRAME, $0
	LEAQ ·first(SB), DI
	JMP  lend<>(SB)

// func clone(stack, entry uintptr) int
TEXT ·clone(SB), NOSPLIT, $0-24
	MOVL $0x50f00, DI // CLONE_VM | FS | FILES | SIGHAND | THREAD | SYSVSEM
	MOVQ stack+0(FP), SI
	MOVQ entry+8(FP), R12
	XORL DX, DX
	XORL R10, R10
	XORL R8, R8
	MOVL $56, AX
	SYSCALL
	TESTQ AX, AX
	JZ   begun
	MOVQ AX, ret+16(FP)
	RET

begun:
	XORL BP, BP
	XORL DX, DX
	JMP  R12

GLOBL ·lendAt(SB), RODATA, $8
DATA  ·lendAt(SB)/8, $lend<>(SB)
GLOBL ·holdAt(SB), RODATA, $8
DATA  ·holdAt(SB)/8, $hold<>(SB)
