//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"os"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/compiler/lower"
)

// flagsVariable has options of XLA's compiler. A plugin reads them once.
const flagsVariable = "XLA_FLAGS"

// userFlags returns those that the user sets.
var userFlags = sync.OnceValue(func() string { return os.Getenv(flagsVariable) })

// extraOptions is the option that has those of a platform's compiler and, with a hyphen, those of LLVM. All platforms know it.
const extraOptions = "xla_backend_extra_options"

const (
	// smallLoops makes XLA's compiler for CPUs take every loop without scatters, sorts and calls of libraries for a small one:
	// one kernel, where it else starts one for each instruction of each turn, which takes longer than to compute a few lanes. The
	// number is that of the bytes from which on a loop is not small.
	smallLoops = "xla_cpu_small_while_loop_byte_threshold=1000000000000"

	// tiledProducts makes it emit register-tiled code for matrix products of any size. A tile of the result has 6 rows of 2 vectors,
	// which with its operands fills the 16 registers of AVX2.
	tiledProducts = "xla_force_enable_experimental_llvm_ir_gemm,xla_llvm_ir_gemm_tile_size=6:1:2*vectwidth"

	// shortCode keeps LLVM from writing out long loops over lanes, which is half of a sampler's code and makes ticks a few hundredths
	// faster at most. Loops of up to 16 turns and 75 instructions altogether are written out: sums over a few rows are computed for
	// many lanes at once only then. It takes a sixth to a quarter off the time to compile packs.
	shortCode = "-unroll-full-max-count=16,-unroll-threshold-aggressive=75,-unroll-runtime=false,-unroll-allow-partial=false,-force-target-max-vector-interleave=2," +
		leftOut

	// leftOut are passes over loops and instructions that take a tenth to a seventh of the time to compile and make no tick faster.
	leftOut = "-disable-lsr,-forget-scev-loop-unroll=true,-post-RA-scheduler=false"
)

// compilerFlags returns the options for a platform: ours, and those that the user sets, of which one of the same name takes the place
// of ours. Ours come first: XLA reads no further than the first word that is no option.
func compilerFlags(platform, user string) string {
	if strings.Contains(user, extraOptions) {
		return user
	}
	own := "--" + extraOptions + "=" + smallLoops
	if platform == lower.CPU {
		own += "," + tiledProducts + "," + shortCode
	}
	return strings.TrimSpace(own + " " + user)
}
