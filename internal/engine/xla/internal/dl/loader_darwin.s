//go:build cgo && (amd64 || arm64)

#include "textflag.h"

TEXT dlopen<>(SB), NOSPLIT|NOFRAME, $0
	JMP drey_dlopen(SB)

TEXT dlsym<>(SB), NOSPLIT|NOFRAME, $0
	JMP drey_dlsym(SB)

TEXT dlerror<>(SB), NOSPLIT|NOFRAME, $0
	JMP drey_dlerror(SB)

GLOBL ·dlopenAt(SB), RODATA, $8
DATA  ·dlopenAt(SB)/8, $dlopen<>(SB)
GLOBL ·dlsymAt(SB), RODATA, $8
DATA  ·dlsymAt(SB)/8, $dlsym<>(SB)
GLOBL ·dlerrorAt(SB), RODATA, $8
DATA  ·dlerrorAt(SB)/8, $dlerror<>(SB)
