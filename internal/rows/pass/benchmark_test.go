//go:build unix

package pass_test

import (
	"flag"
	"fmt"
	"syscall"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
)

var held = flag.Int64("held", 0, "megabytes of shards that BenchmarkSums keeps in memory")

// cpuTime returns the nanoseconds that the process has used.
func cpuTime() int64 {
	var u syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return u.Utime.Nano() + u.Stime.Nano()
}

// BenchmarkSums measures passes on one thread over a million rows, which are read from disk unless they are held.
func BenchmarkSums(b *testing.B) {
	for _, c := range [][2]string{
		{"mixed", "y ~ s(age) + channel + (1 | shop) + (1 | product)"},
		{"crossed", "y ~ x + (1 | shop) + (1 | product)"},
		{"tensor", "y ~ te(x, z, k = 4) + (1 | shop)"},
		{"fixed", "y ~ x + z + month + channel"},
	} {
		b.Run(c[0], func(b *testing.B) {
			p, table := streamedFormula(b, c[1], sales{parts: 10, rows: 100_000, levels: 10_000})
			table.Hold(*held << 20)
			h := must(pass.Local(wasm.Engine{}, p, table, 1))
			defer h.Close()
			for order, name := range []string{pass.Value: "value", pass.Gradient: "gradient", pass.Force: "force"} {
				for _, chains := range []int{1, 2, 4, 8} {
					b.Run(fmt.Sprintf("%s/chains=%d", name, chains), func(b *testing.B) {
						at := randomPositions(chains, p.Width())
						must(h.Sums(b.Context(), pass.Order(order), at))
						begin := cpuTime()
						for b.Loop() {
							must(h.Sums(b.Context(), pass.Order(order), at))
						}
						b.ReportMetric(float64(cpuTime()-begin)/float64(b.N*shards.Rows(table)*chains), "cpu-ns/row/chain")
					})
				}
			}
		})
	}
}
