package remote

// This file waits for the plan of a request, and makes it on this machine if no worker does.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/request"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/transport"
)

// help is what a waiting submitter does for a request that no worker is planning.
type help int

const (
	noHelp help = iota
	// quickHelp makes the plan if that needs no job, so that a small model need not wait for a worker to start.
	quickHelp
	// fullHelp makes the plan, as for a cluster that takes no requests.
	fullHelp
)

// errNeedsJob ends a plan of quickHelp.
var errNeedsJob = errors.New("the plan needs a worker")

// planWait is the state of a submitter that waits for a plan.
type planWait struct {
	*placement
	data     *request.Data
	seesData func() bool // Data.IsVisible, asked once

	waitingSince time.Time // zero while a worker has the plan or its job
	polled       time.Time // when the workers were last listed
	stage        string    // the first line of the stage that is shown
	stageSince   time.Time
}

// awaitPlan returns once the request has a run. If it ends without one, it is removed, which frees its key.
func (p *placement) awaitPlan(ctx context.Context, data *request.Data) error {
	w := &planWait{placement: p, data: data, seesData: sync.OnceValue(func() bool { return data.IsVisible(ctx) })}
	err := w.await(ctx, noHelp)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err == nil, errors.Is(err, task.ErrStopped), transport.KindOf(err) == transport.Refused:
		return err
	}
	if _, state, unknown := p.conn.Request(ctx, p.Run); unknown == nil && state != nil && !state.HasRun {
		remove(ctx, p.conn, p.Run)
		p.Run = ""
	}
	return err
}

// await follows the plan until it ends, or needs more help than has been given.
func (w *planWait) await(ctx context.Context, given help) error {
	for {
		following, leave := context.WithCancel(ctx)
		needed := given
		status, state, err := w.conn.AwaitPlan(following, w.Run, func(status *transport.RunStatus, state *task.State) {
			w.show(status, state)
			if needed = max(needed, w.needs(ctx, status, state)); needed > given {
				leave()
			}
		})
		leave()
		w.setStage("")
		switch {
		case needed == given && transport.KindOf(err) == transport.NotFound:
			return fmt.Errorf("run %s was removed, and so %w", w.Run, task.ErrStopped)
		case needed == given && err != nil:
			return err
		case needed == given:
			return w.outcome(ctx, status, state)
		}
		given = needed
		if err := w.help(ctx, given); !errors.Is(err, errNeedsJob) {
			return err
		}
	}
}

// needs returns the help that a request needs now.
func (w *planWait) needs(ctx context.Context, status *transport.RunStatus, state *task.State) help {
	if !state.Planning || status.State != transport.Waiting {
		w.waitingSince = time.Time{}
		return noHelp
	}
	now := time.Now()
	if w.waitingSince.IsZero() {
		w.waitingSince = now
	}
	if w.polled.IsZero() { // the list is fresh
		w.polled = now
	} else if now.Sub(w.polled) >= workerPollInterval {
		if about, err := w.conn.About(ctx); err == nil {
			w.fleet.WorkerList, w.polled = about, now
		}
	}
	hasWorkers := len(w.fleet.live(w.Terms.Engine)) > 0
	waited := now.Sub(w.waitingSince)
	switch {
	case !hasWorkers && !w.fleet.starts(w.Terms.Engine):
		return fullHelp
	case !hasWorkers:
		w.waitingSince = time.Time{} // a pod may take minutes
	case waited > jobPatience:
		if w.data.HasAddress() && !w.seesData() { // its failure here would remove a request that waits for a quota or for storage
			return noHelp
		}
		return fullHelp
	case waited < quietTime:
		return noHelp
	}
	if w.Placed.Model.Model == nil || w.data.HasAddress() {
		return noHelp
	}
	return quickHelp
}

// help plans the run here, unless a worker is faster. It stays attached meanwhile.
func (w *planWait) help(ctx context.Context, kind help) error {
	planning, stop := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stop(nil)
	overtaken := errors.New("the request needs no more help")
	watcher.Go(func() {
		status, state, err := w.conn.AwaitPlan(planning, w.Run, nil)
		isGone := transport.KindOf(err) == transport.NotFound
		if isGone || (err == nil && state != nil && (state.HasRun || status.State == transport.Stopped)) {
			stop(overtaken)
		}
	})
	_, err := w.planHere(planning, kind == quickHelp)
	if err != nil && context.Cause(planning) == overtaken {
		return w.await(ctx, fullHelp)
	}
	return err
}

// outcome returns the error of a plan that has ended.
func (w *planWait) outcome(ctx context.Context, status *transport.RunStatus, state *task.State) error {
	switch {
	case state == nil || state.HasRun:
		return nil
	case waitedTooLong(status):
		return fmt.Errorf("run %s was %w: %s; drey resume %[1]s continues it", w.Run, task.ErrStopped, status.Error)
	case status.State == transport.Stopped:
		return fmt.Errorf("run %s was %w before it had a plan; drey resume %[1]s continues it", w.Run, task.ErrStopped)
	}
	failure := request.ReadNotes(state.Notes).Failure
	if failure == nil || failure.OfPlanner || (failure.Unseen && w.seesData()) {
		w.notes.say("this machine plans the run, since the cluster could not: " + status.Error)
		_, err := w.planHere(ctx, false)
		return err
	}
	if m := w.Placed.Model; failure.BeforeJobs && m.Model != nil && m.Rows == nil {
		if err := w.rehearse(ctx, m, nil); err != nil { // only this machine knows the lines of its files
			return err
		}
	}
	return failure.Err(w.Vocabulary)
}

// show passes on a planner's notes and its stage.
func (w *planWait) show(status *transport.RunStatus, state *task.State) {
	for _, line := range request.ReadNotes(state.Notes).Lines {
		if w.Config.OnPlan == nil || !strings.HasPrefix(line, prepared.PlanLabel) {
			w.notes.say(line)
		}
	}
	switch {
	case !state.Planning:
	case state.Stage == "" && status.State == transport.Waiting:
		w.setStage(strings.TrimSpace(fmt.Sprintf("waiting for a worker to plan run %s\n%s", w.Run, status.Notice)))
	default:
		w.setStage(cmp.Or(state.Stage, planningStage))
	}
}

// setStage shows a stage once the wait has lasted quietTime. "" ends the last one.
func (w *planWait) setStage(text string) {
	if w.Config.Stage == nil {
		return
	}
	if name, _, _ := strings.Cut(text, "\n"); name != w.stage {
		if w.stage != "" && time.Since(w.stageSince) >= quietTime {
			w.Config.Stage("", 0)
		}
		w.stage, w.stageSince = name, time.Now()
	}
	if took := time.Since(w.stageSince); text != "" && took >= quietTime {
		w.Config.Stage(text, took)
	}
}

// planHere plans the run on this machine and submits it, for the request if there is one. If quick is set, it fails with
// errNeedsJob instead of submitting a job.
func (p *placement) planHere(ctx context.Context, quick bool) (id transport.RunID, err error) {
	if quick && p.Config.Learns() {
		return "", errNeedsJob
	}
	if err := p.bind(ctx); err != nil {
		return "", err
	}
	s := Submission{Name: p.Name, Config: p.Config, Model: p.Placed.Model, Terms: p.Terms, request: p.Run}
	if s.Config, err = local.LearnTransport(ctx, s.Config, s.Model); err != nil {
		return "", err
	}
	var passes pass.Progress
	stages := stager{passes: &passes, name: planningStage}
	defer local.StageOf(p.Config.Stage, stages.text)()
	jobs := p.jobs(stages.ofJob)
	jobs.forbidden = quick
	s.Config.Stage = nil
	id, planned, err := s.carryOut(passes.Attach(ctx), p.conn, p.fleet, jobs)
	if err == nil {
		p.Planned = planned
	}
	return id, err
}

// noteWriter writes each line once. A planner's reports have all of its notes so far, and its successor repeats them.
type noteWriter struct {
	write func(line string) // may be nil

	mu   sync.Mutex // guards said
	said map[string]bool
}

func (n *noteWriter) say(line string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.write == nil || n.said[line] {
		return
	}
	if n.said == nil {
		n.said = map[string]bool{}
	}
	n.said[line] = true
	n.write(line)
}
