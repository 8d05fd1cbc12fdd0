package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// passRows is the data of passes: 320 MB of numbers.
const passRows = 4_000_000

// passes has one worker and two, each on a core of its own, go over the rows of one chain of --kernel surrogate, which takes a pass a draw: what the second
// adds that has no chain.
func passes(ctx context.Context, program, dir string, o options) (err error) {
	cores, err := allowedCores()
	if err != nil || len(cores) < 2 {
		return errors.Join(errors.New("passes need two cores"), err)
	}
	data := filepath.Join(dir, "data")
	if err := os.MkdirAll(data, 0o700); err != nil {
		return err
	}
	if out, err := exec.CommandContext(ctx, "go", "run", "./bench/cmd/rows", "-write", "-rows", strconv.Itoa(passRows), "-dir", data).CombinedOutput(); err != nil {
		return fmt.Errorf("go run ./bench/cmd/rows: %w\n%s", err, out)
	}
	c, err := coordinate(ctx, program, filepath.Join(dir, "coordinator"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.end()) }()
	run, err := c.submit(ctx, program, "./bench/cmd/rows/visits", "--data", filepath.Join(data, "part-*.parquet"), "--kernel", "surrogate", "--chains", "1")
	if err != nil {
		return err
	}
	p := &pair{coordinator: c, program: program, dir: dir, cores: cores[:2], run: run}
	defer func() { err = errors.Join(err, p.stop()) }()
	fmt.Fprintf(o.out, "Logistic regression, %d × 10, --kernel surrogate, one chain, a core for each worker (%s), %v each.\n\n", passRows, strings.Join(p.cores, ", "), o.passes)
	fmt.Fprintln(o.out, "| round | one worker, passes/s | two workers, passes/s | ratio | processor time of a pass, ms: one worker | the busier of two | ratio |")
	fmt.Fprintln(o.out, "| --- | --- | --- | --- | --- | --- | --- |")
	var ratios, ideal []float64
	for round := range o.rounds {
		var rate, busy [2]float64
		for i, core := range []int{round % 2, 1 - round%2} {
			if p.workers[core], err = begin(ctx, p.cores[core], p.program, "worker", "--nats", p.url, "--engine", "wasm", "--slots", "1", "--log", "warn"); err != nil {
				return err
			}
			if err := p.share(ctx, i+1); err != nil {
				return err
			}
			if rate[i], busy[i], err = p.passRate(ctx, o.passes); err != nil {
				return err
			}
		}
		if err := p.stop(); err != nil {
			return err
		}
		ratios, ideal = append(ratios, rate[1]/rate[0]), append(ideal, busy[0]/busy[1])
		fmt.Fprintf(o.out, "| %d | %.1f | %.1f | %.3f | %.2f | %.2f | %.3f |\n", round+1, rate[0], rate[1], rate[1]/rate[0], 1000*busy[0], 1000*busy[1], busy[0]/busy[1])
	}
	fmt.Fprint(o.out, passesTable(ratios, ideal))
	return nil
}

// share waits until so many workers have a part of the rows, and nobody has all where there are two.
func (p *pair) share(ctx context.Context, workers int) error {
	for until := time.Now().Add(10 * patience); time.Now().Before(until); time.Sleep(lookTime) {
		held, err := p.client.Holdings(ctx, p.run)
		if err != nil {
			return err
		}
		parts := 0
		for _, w := range held {
			if w.Rate > 0 && (workers == 1 || w.Held < w.Of) {
				parts++
			}
		}
		if parts == workers && len(held) == workers {
			return nil
		}
	}
	return fmt.Errorf("the rows are not shared by %d workers", workers)
}

// sayTime is how often workers say how many passes a second they took part in.
const sayTime = 2 * time.Second

// passRate returns the passes a second, and the seconds of a processor that each takes of the worker that takes most.
func (p *pair) passRate(ctx context.Context, length time.Duration) (rate, busy float64, err error) {
	start := time.Now()
	before, err := p.cpu()
	if err != nil {
		return 0, 0, err
	}
	n := 0.0
	for time.Since(start) < length {
		time.Sleep(sayTime)
		held, err := p.client.Holdings(ctx, p.run)
		if err != nil {
			return 0, 0, err
		}
		most := 0.0
		for _, w := range held {
			most = max(most, w.Rate)
		}
		n++
		rate += (most - rate) / n
	}
	after, err := p.cpu()
	took := time.Since(start).Seconds()
	for i := range after {
		busy = max(busy, (after[i]-before[i]).Seconds()/took/rate)
	}
	return rate, busy, err
}

// cpu returns what the workers have taken of the processors.
func (p *pair) cpu() (out [2]time.Duration, err error) {
	for i, w := range p.workers {
		if w == nil {
			continue
		}
		u, err := usageOf(w.cmd.Process.Pid)
		if err != nil {
			return out, err
		}
		out[i] = u.cpu
	}
	return out, nil
}
