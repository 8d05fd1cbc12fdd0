package dashboard

import (
	"context"
	"math"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Source provides the runs that the dashboard shows: a cluster's, or local ones. It is safe for concurrent use.
type Source interface {
	// Overview returns all runs, the latest last, and the workers.
	Overview(ctx context.Context) (*Overview, error)
	// Detail returns the state of a run, or an error of kind NotFound.
	Detail(ctx context.Context, run transport.RunID) (*RunDetail, error)
	// Draws opens the draws stored so far. The caller must close them.
	Draws(run transport.RunID) (*store.Reader, error)
	// Apply performs an action on a run.
	Apply(ctx context.Context, run transport.RunID, o Action) error
}

// Overview lists the runs and the workers.
type Overview struct {
	Runs    []Run         `json:"runs"`
	Workers []Worker      `json:"workers"`
	Here    bool          `json:"here"` // the runs are local, so there are no workers
	Age     time.Duration `json:"-"`    // age of the data; large while there is no leader
}

// Run is a row of the list of runs. Unknown numbers are NaN.
type Run struct {
	ID          transport.RunID `json:"id"`
	Name        string          `json:"name"`
	Model       string          `json:"model"`
	By          string          `json:"by"`   // who submitted it; "" where that is not known
	Turn        uint32          `json:"turn"` // position in the queue for workers, from 1; 0 if not waiting
	State       string          `json:"state"`
	Phase       string          `json:"phase,omitempty"` // see transport.RunStatus
	Ended       bool            `json:"ended"`
	Chains      uint32          `json:"chains"`
	Committed   uint64          `json:"committed"` // draws of all chains
	Target      uint64          `json:"target"`    // target for Committed
	Progress    Number          `json:"progress"`  // completed share of warmup or, after it, of the draws
	Workers     uint32          `json:"workers"`
	Bytes       uint64          `json:"bytes"`
	Submitted   int64           `json:"submitted"` // ms since 1970
	SecondsLeft Number          `json:"left"`
	RHat        Number          `json:"rhat"`    // the largest
	ESS         Number          `json:"ess"`     // the smallest
	Verdict     string          `json:"verdict"` // see verdict.Verdict.Label
	Assessment  Assessment      `json:"assessment"`
	Fit         bool            `json:"fit"`              // it is a variational fit
	Notice      string          `json:"notice,omitempty"` // what a stalled run, or one that lacks workers, is waiting for
}

// setPhase sets the phase, which replaces the completed share unless it is empty.
func (r *Run) setPhase(phase string) {
	r.Phase = phase
	if phase != "" {
		r.Progress = Number(math.NaN())
	}
}

func (r *Run) setVerdict(v verdict.Verdict) {
	rhat, ess := v.Worst()
	if r.Fit { // a coordinator of an earlier version sends them, although its draws are not a Markov chain
		rhat, ess = math.NaN(), math.NaN()
	}
	r.RHat, r.ESS, r.Verdict, r.Assessment = Number(rhat), Number(ess), v.Label(), Assess(v)
}

// Worker is a row of the list of workers.
type Worker struct {
	Name     transport.PartyID `json:"name"`
	Host     string            `json:"host"`
	Node     string            `json:"node"` // see progress.Node
	Class    string            `json:"class"`
	Slots    uint32            `json:"slots"`
	Packs    uint32            `json:"packs"`
	Rate     Number            `json:"rate"`   // leapfrog steps per second
	Silent   float64           `json:"silent"` // seconds since its last heartbeat
	Draining bool              `json:"draining"`
	Runs     []transport.RunID `json:"runs"`           // runs of which it holds packs
	Lost     int               `json:"lost"`           // packs reassigned from it since the dashboard started
	Taken    int               `json:"taken"`          // packs reassigned to it
	Note     string            `json:"note,omitempty"` // why it is slow or left out
	Failure  string            `json:"-"`              // in a RunDetail: why it last failed on the run, or refused it
	Gone     bool              `json:"-"`              // in a RunDetail: it is no longer registered
}

// RunDetail is the state of a run and its history.
type RunDetail struct {
	Status  *transport.RunStatus
	Chains  int
	Width   int           // chains per pack
	Part    float64       // completed share of the run, or of its warmup
	Actions []string      // the available actions
	Advice  []string      // the notes and warnings of its summary
	Age     time.Duration // age of the status
	History *History
	Rule    transport.StopRule
	Events  []Event // the latest, the oldest first

	About    About
	By       string           // as in Run
	Final    bool             // the diagnostics are those of the summary, not live estimates
	Fit      *Fit             // nil for a sampler
	Warmed   []float64        // completed share of each chain's warmup, for a run of this process
	Schedule []transport.Step // the planned warmup blocks, for a cluster's run
	Workers  []Worker         // all workers; Lost counts the packs of this run only
}

// Progress is a snapshot of a run of this process.
type Progress struct {
	Status *transport.RunStatus
	Warmed []float64 // completed fraction of each chain's warmup
	Steps  int64     // optimiser steps of a variational fit
	Loss   float64   // its loss, once it has made steps
}

// Event is a line of a run's log.
type Event struct {
	At     int64             `json:"at"` // ms since 1970
	Level  int64             `json:"level"`
	Party  transport.PartyID `json:"party"`
	Text   string            `json:"text"`
	Detail string            `json:"detail"`
	// Sentence says what Text and Detail do, for people.
	Sentence string `json:"sentence"`
}

// Action is a user's request to change a run, as sent in JSON.
type Action struct {
	Do    string `json:"do"`    // stop, resume, extend or remove
	Wait  bool   `json:"wait"`  // for stop: first let all chains catch up with the leading one
	Draws uint64 `json:"draws"` // for extend: the new total per chain
	By    string `json:"-"`     // the user; "" without sign-in

	Party transport.PartyID `json:"-"` // as in Visitor
}

// Values of Action.Do.
const (
	Stop   = "stop"
	Resume = "resume"
	Extend = "extend"
	Remove = "remove"
)
