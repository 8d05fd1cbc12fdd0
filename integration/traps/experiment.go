package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/integration/internal/survey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
)

// experiment fills a table of targets and routes.
type experiment struct {
	first, count int           // of the seeds; a count of 0 is the target's default
	sampled      bool          // a cell gets one seed, and more while it is suspect
	references   bool          // run the cells of the references that the verdict depends on
	limit        time.Duration // of one run; 0 for none
	workers      int
	verbose      bool
	services     *services
	problems     sync.Map // by target and seed, so that all routes share the quadrature

	mu  sync.Mutex // guards log
	log io.Writer
}

const (
	// The default numbers of seeds. Runs of simulated targets take much longer.
	fixedSeeds, simulatedSeeds = 20, 12
	// suspectSeeds is the most that a cell of a sample gets. 6 silent errors of 8 against none are beyond chance.
	suspectSeeds = 8
)

// measure fills the cells, and returns them together with those of the references that it had to add.
func (e *experiment) measure(ctx context.Context, cells []*cell) (_ []*cell, err error) {
	if e.services, err = newServices(ctx); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, e.services.close()) }()
	for _, c := range cells {
		c.wanted = cmp.Or(e.count, e.defaultSeeds(c.target))
	}
	for {
		var jobs []func() error
		for _, c := range cells {
			if c.isPending() {
				jobs = append(jobs, func() error { return e.fill(ctx, c) })
			}
		}
		if err := survey.Run(ctx, e.workers, jobs); err != nil || len(jobs) == 0 || !e.references {
			return cells, err
		}
		cells = withReferences(cells)
	}
}

func (e *experiment) defaultSeeds(t target) int {
	switch {
	case e.sampled:
		return 1
	case t.simulate != nil:
		return simulatedSeeds
	}
	return fixedSeeds
}

// fill makes the runs that a cell lacks. An error of a run ends only its cell.
func (e *experiment) fill(ctx context.Context, c *cell) error {
	for c.isPending() {
		err := e.extend(ctx, c)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			c.err = fmt.Errorf("seed %d: %w", e.first+len(c.runs), err)
			e.printf("%s: %v\n", c, c.err)
			return nil
		}
		suspect := !c.route.isPlainNUTS() && 2*c.tally().wrongSilent >= len(c.runs)
		if e.sampled && suspect && len(c.runs) < suspectSeeds {
			c.wanted = max(c.wanted, len(c.runs)+1)
		}
	}
	t := c.tally()
	e.printf("%s: %d right, %d wrong and warned, %d silent, %d false alarms; %.2f s a run\n",
		c, t.right, t.wrongWarned, t.wrongSilent, t.falseAlarms, t.seconds/float64(t.runs()))
	return nil
}

// extend adds at least one run to a cell, unless it returns an error.
func (e *experiment) extend(ctx context.Context, c *cell) error {
	seeds := generate(c.wanted-len(c.runs), func(i int) uint64 { return testseed.Shift(uint64(e.first + len(c.runs) + i)) })
	last := time.Now()
	record := func(v verdict) {
		o := c.add(v, e.first+len(c.runs), time.Since(last))
		if e.verbose {
			e.printf("%s; %s\n", c.describe(o), strings.Join(o.warnings, " "))
		} else if o.isSilent() || o.falseAlarm {
			e.printf("%s\n", c.describe(o))
		}
		last = time.Now()
	}
	j := job{problem: e.problem(c.target, seeds[0]), route: c.route, seed: seeds[0]}
	if c.route.compilesOnce && c.target.simulate == nil {
		return j.repeat(ctx, seeds, record)
	}
	if e.limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, e.limit)
		defer cancel()
	}
	v, err := c.route.sample(ctx, e.services, j)
	if ctx.Err() != nil { // also without an error, since a check may have been cut short
		return fmt.Errorf("%w within -limit %v", errCannotRun, e.limit)
	}
	if err == nil {
		record(v)
	}
	return err
}

// problem is target.problem with a cache.
func (e *experiment) problem(t target, seed uint64) problem {
	if t.simulate == nil {
		seed = 0
	}
	get, _ := e.problems.LoadOrStore(fmt.Sprint(t.name, " ", seed), sync.OnceValue(func() problem {
		p := t.problem(seed)
		p.truths = sync.OnceValue(p.answers)
		return p
	}))
	return get.(func() problem)()
}

func (e *experiment) printf(format string, args ...any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	_, _ = fmt.Fprintf(e.log, format, args...)
}
