package local_test

import (
	"context"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
)

// BenchmarkSchools times whole runs of one chain on one worker, per leapfrog of sampling, with and without files.
func BenchmarkSchools(b *testing.B) {
	for _, where := range []string{"memory", "disk"} {
		b.Run(where, func(b *testing.B) {
			leapfrogs, seconds := 0.0, 0.0
			for b.Loop() {
				cfg := localtest.Config(1)
				cfg.Chains, cfg.Workers, cfg.Draws, cfg.Kernel = 1, 1, 1_000_000, "nuts"
				if where == "disk" {
					cfg.Dir = b.TempDir()
				}
				r, err := local.Run(context.Background(), cfg, localtest.Schools(b), nil)
				if err != nil {
					b.Fatal(err)
				}
				run := r.Draws.Run()
				leapfrogs += float64(run.Counts.Leapfrogs)
				seconds += float64(run.Seconds.Sampling)
				r.Draws.Close()
			}
			b.ReportMetric(seconds/leapfrogs*1e9, "ns/leapfrog")
		})
	}
}
