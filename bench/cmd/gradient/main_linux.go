// Command gradient prints the CPU and wall seconds of a Stan program's gradient as JSON, for the benchmark suites
// "gradients" and "hard-gradients". It uses GOMAXPROCS cores.
//
//	gradient model.stan data.json
package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/drey-sampler/drey/bench"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/pkg/model"
)

// The result is that of the median batch.
const (
	batches   = 5
	batchTime = 100 * time.Millisecond
)

// timing is the time of one gradient.
type timing struct {
	CPU  float64 `json:"seconds"`
	Wall float64 `json:"wall_seconds"`
}

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: gradient MODEL.stan DATA")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "gradient:", err)
		os.Exit(1)
	}
}

func run(programFile, dataFile string) error {
	r, err := load(programFile, dataFile)
	if err != nil {
		return err
	}
	g, err := bench.NewGradient(wasm.Engine{Threads: runtime.GOMAXPROCS(0)}, r)
	if err != nil {
		return err
	}
	defer g.Close()
	// The origin itself has ties, such as repeated eigenvalues.
	g.StayAt(func(i int) float64 { return 0.2 * math.Sin(float64(i+1)) })
	runtime.GC()
	turns, err := g.Turns(batchTime)
	if err != nil {
		return err
	}
	var all []timing
	for range batches {
		t, err := measure(g, turns)
		if err != nil {
			return err
		}
		all = append(all, t)
	}
	if err := g.CheckFinite(); err != nil {
		return err
	}
	slices.SortFunc(all, func(a, b timing) int { return cmp.Compare(a.CPU, b.CPU) })
	return json.NewEncoder(os.Stdout).Encode(all[batches/2])
}

// load returns the programs that chains would run.
func load(programFile, dataFile string) (*model.Reduced, error) {
	text, err := os.ReadFile(programFile)
	if err != nil {
		return nil, err
	}
	program, err := stan.Read(string(text), nil)
	if err != nil {
		return nil, err
	}
	columns, err := datafile.Read(dataFile)
	if err != nil {
		return nil, err
	}
	m, err := program.Function().New(model.F64, "model", shards.DataOf(columns))
	if err != nil {
		return nil, err
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		return nil, err
	}
	r, err := m.Reduce(b)
	if err != nil {
		return nil, err
	}
	if r, err = r.Arrange(); err != nil {
		return nil, err
	}
	return r.DivideSubjects()
}

func measure(g *bench.Gradient, turns int) (timing, error) {
	var before, after syscall.Rusage
	begin := time.Now()
	err := errors.Join(
		syscall.Getrusage(syscall.RUSAGE_SELF, &before),
		g.Run(turns),
		syscall.Getrusage(syscall.RUSAGE_SELF, &after),
	)
	cpu := time.Duration(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano())
	return timing{CPU: cpu.Seconds() / float64(turns), Wall: time.Since(begin).Seconds() / float64(turns)}, err
}
