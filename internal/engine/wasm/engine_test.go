package wasm_test

import (
	"flag"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/internal/engine/wasm"
)

func TestContract(t *testing.T) { enginetest.Run(t, wasm.Engine{}, enginetest.NoAllocation) }

func TestDifferential(t *testing.T) { enginetest.Differential(t, wasm.Engine{}, 1, 40) }

func TestBatched(t *testing.T) { enginetest.Batched(t, wasm.Engine{}, 3, 10) }

// TestDifferentialInBlocks is TestDifferential where every loop over eight rows or more runs block by block and is
// suspended after each of them.
func TestDifferentialInBlocks(t *testing.T) {
	defer wasm.LowerLimits()()
	defer wasm.WithoutMachineCode()()
	enginetest.Differential(t, wasm.Engine{}, 2, 15)
}

// TestDifferentialInMachineCode is TestDifferential where each loop becomes machine code that can.
func TestDifferentialInMachineCode(t *testing.T) {
	defer wasm.LowerLimits()()
	enginetest.Differential(t, wasm.Engine{}, 3, 15)
}

// TestBatchedInMachineCode is TestBatched where arrays of two rows and four lanes are packed.
func TestBatchedInMachineCode(t *testing.T) {
	defer wasm.LowerLimits()()
	enginetest.Batched(t, wasm.Engine{}, 5, 10)
}

// TestDifferentialInRoutines is TestDifferential where each loop is a routine that can.
func TestDifferentialInRoutines(t *testing.T) {
	defer wasm.EveryRoutine()()
	enginetest.Differential(t, wasm.Engine{}, 4, 15)
}

var programs = flag.Int("programs", 150, "random programs that FuzzPrograms begins with")

// FuzzPrograms compares random programs with the evaluator: every other one in blocks that are suspended after each, every fourth one with
// a routine for each loop, every fifth one as a very long program, every third one as WebAssembly, and three in seven on
// several threads.
func FuzzPrograms(f *testing.F) {
	for seed := range *programs {
		f.Add(uint64(seed))
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		if seed%2 == 1 {
			defer wasm.LowerLimits()()
		}
		if seed%4 == 2 {
			defer wasm.EveryRoutine()()
		}
		if seed%5 == 3 {
			defer wasm.SplitBlocks(1 + int(seed%16))()
		}
		if seed%3 == 1 {
			defer wasm.WithoutMachineCode()()
		}
		if problem := enginetest.Exactly(wasm.Engine{Threads: int(seed % 7 / 2)}, seed); problem != "" {
			t.Fatal(problem)
		}
	})
}
