package bench_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
)

// learningData returns random data for peers/stan/learning.stan.
func learningData(subjects, trials int) model.Data {
	r, lengths := rand.New(rand.NewPCG(1, 2)), make([]int, subjects)
	y, reward := model.Array{Shape: []int{subjects, trials}}, model.Array{Shape: []int{subjects, trials}}
	for s := range lengths {
		lengths[s] = trials - s%7
		for range trials {
			y.I64, reward.F64 = append(y.I64, 1+r.Int64N(2)), append(reward.F64, r.NormFloat64())
		}
	}
	return model.Data{"N": subjects, "T": trials, "trials": lengths, "y": y, "reward": reward}
}

// BenchmarkStanStart measures the time from a Stan program, and data in memory, to the machine code of NUTS.
func BenchmarkStanStart(b *testing.B) {
	text, err := os.ReadFile("peers/stan/learning.stan")
	if err != nil {
		b.Fatal(err)
	}
	cfg := plan.DefaultConfig()
	cfg.Kernel = "nuts"
	for _, size := range [][2]int{{20, 100}, {200, 100}, {20, 1000}, {200, 1000}} {
		data := learningData(size[0], size[1])
		b.Run(fmt.Sprintf("subjects=%d/trials=%d", size[0], size[1]), func(b *testing.B) {
			must := func(err error) {
				if err != nil {
					b.Fatal(err)
				}
			}
			for b.Loop() {
				program, err := stan.Read(string(text), nil)
				must(err)
				m, err := program.Function().New(model.F64, "learning", data)
				must(err)
				p, err := prepared.New(cfg, modeldata.Model{Model: m})
				must(err)
				sampler, err := chain.Compile(p.Engines.Main, p.Run.Bundle, p.Run.Columns, p.Chain, p.Starts)
				must(err)
				must(sampler.Close())
			}
		})
	}
}
