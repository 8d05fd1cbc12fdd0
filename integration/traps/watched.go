package main

// This file watches runs on a cluster, and records what it says about their convergence beside what their summaries say.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	convergence "github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// submission is a command drey submit.
type submission struct {
	name    string
	program cli.Program
	args    []string // the model, if the program has none, and flags
	chains  int
}

// watched is the record of one run.
type watched struct {
	submission
	active     convergence.Verdict // in the last status before the run ended
	atLastDraw convergence.Verdict // in the first status after it
	stored     convergence.Verdict // once the cluster's checks have ended
	listed     convergence.Verdict // likewise, in the list of runs
	summary    convergence.Verdict // computed from the download
	essRatios  []float64           // of a live ESS to the summary's for the same draws
	firstRHat  float64             // the share of the draws that were made when a status first had an R-hat
}

// statusInterval is the time between two looks at a run. Most runs here end before their first broadcast.
const statusInterval = 50 * time.Millisecond

// comparedStatuses is the most live ESS of a run that are compared. Each costs a summary.
const comparedStatuses = 3

// watch submits a run, follows it to its end, downloads and summarises it, and removes it.
func (s *services) watch(ctx context.Context, sub submission) (w watched, err error) {
	w.submission = sub
	url, err := s.cluster()
	if err != nil {
		return w, err
	}
	id, err := command(ctx, sub.program, url, append([]string{"submit", "--chains", fmt.Sprint(sub.chains)}, sub.args...)...)
	if err != nil {
		return w, err
	}
	run := transport.RunID(strings.TrimSpace(id))
	dir, err := os.MkdirTemp(s.dir, "run-")
	if err != nil {
		return w, err
	}
	defer os.RemoveAll(dir)
	var live []convergence.Verdict
	lasting := context.WithoutCancel(ctx) // an abandoned run must not keep the worker busy
	err = remote.Cluster{Address: url, Notices: io.Discard}.Connect(lasting, func(conn *client.Client) (err error) {
		defer func() { err = errors.Join(err, conn.Remove(lasting, run, true)) }()
		if live, err = w.follow(ctx, conn, run); err != nil {
			return err
		}
		if err := w.readStored(ctx, conn, run); err != nil {
			return err
		}
		_, err = command(ctx, sub.program, url, "pull", string(run), dir)
		return err
	})
	if err != nil {
		return w, err
	}
	return w, w.summarise(dir, live)
}

// follow polls a run until it has ended, and returns its distinct verdicts that have figures.
func (w *watched) follow(ctx context.Context, conn *client.Client, run transport.RunID) (live []convergence.Verdict, _ error) {
	w.firstRHat = math.NaN()
	for {
		status, err := conn.Status(ctx, run)
		if err != nil {
			return nil, err
		}
		v := convergence.OfStatus(status)
		if rhat, _ := v.Worst(); !math.IsNaN(rhat) {
			if len(live) == 0 {
				w.firstRHat = float64(status.Committed) / float64(status.Target)
			}
			if n := len(live); n == 0 || live[n-1].Draws != v.Draws || live[n-1].Chains != v.Chains {
				live = append(live, v)
			}
		}
		if status.State == transport.Failed {
			return nil, fmt.Errorf("%w: %s", errCannotRun, status.Error)
		}
		if status.State.Ended() {
			w.atLastDraw = v
			return live, nil
		}
		w.active = v
		if err := concurrent.Sleep(ctx, statusInterval); err != nil {
			return nil, err
		}
	}
}

// readStored waits for the cluster's checks, and reads the verdict as drey watch and drey ls do.
func (w *watched) readStored(ctx context.Context, conn *client.Client, run transport.RunID) error {
	if _, err := conn.AwaitChecks(ctx, run, nil); err != nil {
		return err
	}
	status, err := conn.AwaitVerdict(ctx, run, nil)
	if err != nil {
		return err
	}
	w.stored = convergence.OfStatus(status)
	list, err := conn.List(ctx)
	if err != nil {
		return err
	}
	for i, r := range list.Runs {
		if r.Run == run {
			w.listed = convergence.OfList(list, i)
		}
	}
	return nil
}

// summarise computes the summary of the downloaded run, and those of the draws on which live verdicts were based.
func (w *watched) summarise(dir string, live []convergence.Verdict) (err error) {
	d, err := results.Open(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	whole, err := results.Brief(d, 0.9)
	if err != nil {
		return err
	}
	w.summary = whole.Verdict()
	step := max(1, (len(live)+comparedStatuses-1)/comparedStatuses)
	for i := len(live) - 1; i >= 0; i -= step {
		v, s := live[i], whole
		if v.Chains != w.chains || v.Draws > whole.Draws { // a summary has the draws that all chains share
			continue
		}
		if v.Draws < whole.Draws {
			if s, err = results.Brief(prefix{d, v.Draws}, 0.9); err != nil {
				return err
			}
		}
		if _, ess := v.Worst(); !math.IsNaN(ess / s.MinESS()) {
			w.essRatios = append(w.essRatios, ess/s.MinESS())
		}
	}
	return nil
}

// prefix is a run with only the first draws of each chain.
type prefix struct {
	results.Draws
	draws int
}

func (p prefix) Stat(name string, phase store.Phase) (results.Array, error) {
	a, err := p.Draws.Stat(name, phase)
	return arrayPrefix{a, p.Len(phase)}, err
}

// arrayPrefix is a statistic of a prefix. A summary reads those by Element.
type arrayPrefix struct {
	results.Array
	draws int
}

func (a arrayPrefix) Element(k int) ([][]float64, error) {
	chains, err := a.Array.Element(k)
	return generate(len(chains), func(c int) []float64 { return chains[c][:a.draws] }), err
}

func (p prefix) Len(phase store.Phase) int {
	if phase == store.Sampling {
		return p.draws
	}
	return p.Draws.Len(phase)
}
