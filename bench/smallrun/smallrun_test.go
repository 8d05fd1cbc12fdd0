// Package smallrun measures the CPU time of whole drey processes on small models, which is mostly start-up.
package smallrun

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

var executables = flag.String("drey", "", "comma-separated absolute paths of the executables to compare")

// line is the first data set of Anscombe's quartet, for the formula.
const line = "x,y\n10,8.04\n8,6.95\n13,7.58\n9,8.81\n11,8.33\n14,9.96\n6,7.24\n4,4.26\n12,10.84\n7,4.82\n5,5.68\n"

// BenchmarkSmallRun reports the median user + system time of each executable. They take turns, so a busy machine affects
// all alike. Every run has an empty cache directory.
func BenchmarkSmallRun(b *testing.B) {
	if *executables == "" {
		b.Skip("needs -drey PATH")
	}
	bench, err := filepath.Abs("..")
	if err != nil {
		b.Fatal(err)
	}
	const example = "cmdstan/examples/bernoulli/bernoulli"
	paths := strings.Split(*executables, ",")
	var dirs []string
	for _, drey := range paths {
		dir := b.TempDir()
		dirs = append(dirs, dir)
		if err := os.WriteFile(filepath.Join(dir, "line.csv"), []byte(line), 0o644); err != nil {
			b.Fatal(err)
		}
		run(b, dir, drey, "stan", "install", "cmdstan")
		run(b, dir, filepath.Join(dir, "cmdstan/bin/make"), filepath.Join(dir, example))
	}
	for _, c := range []struct {
		name string
		args []string // of drey, or of the example's executable
	}{
		{"version", []string{"version"}},
		{"bernoulli", []string{"run", example + ".stan", "--data", example + ".data.json", "--seed", "1"}},
		{"eight-schools", []string{"run", bench + "/peers/stan/eight-schools.stan", "--data", bench + "/data/eight_schools.json", "--seed", "1"}},
		{"formula", []string{"run", "y ~ x", "--data", "line.csv", "--seed", "1"}},
		{"cmdstan", []string{"sample", "data", "file=" + example + ".data.json", "random", "seed=1"}},
	} {
		b.Run(c.name, func(b *testing.B) {
			times := make([][]time.Duration, len(paths))
			for b.Loop() {
				for i, path := range paths {
					if c.name == "cmdstan" {
						path = filepath.Join(dirs[i], example)
					}
					times[i] = append(times[i], run(b, dirs[i], path, c.args...))
				}
			}
			for i, t := range times {
				slices.Sort(t)
				b.ReportMetric(1000*t[len(t)/2].Seconds(), fmt.Sprintf("cpu-ms/%s", filepath.Base(paths[i])))
			}
		})
	}
}

// run runs a command in dir, and returns its CPU time.
func run(b *testing.B, dir, path string, args ...string) time.Duration {
	cmd := exec.Command(path, args...)
	// Without DREY_STAN_ALONE a host process samples the chain, and its time is not counted.
	cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + b.TempDir(), "DREY_STAN_ALONE=1"}
	if out, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}
