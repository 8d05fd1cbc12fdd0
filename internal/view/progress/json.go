package progress

import (
	"cmp"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// StatusJSON is a run's status as drey watch --json prints it.
type StatusJSON struct {
	Run         transport.RunID  `json:"run"`
	Name        string           `json:"name"`
	State       string           `json:"state"`
	Phase       string           `json:"phase,omitempty"`
	Text        string           `json:"text"`
	Share       float64          `json:"share"`
	Error       string           `json:"error,omitempty"`
	Notice      string           `json:"notice,omitempty"`
	Verdict     VerdictJSON      `json:"verdict"`
	Window      uint32           `json:"window"`
	Windows     uint32           `json:"windows"`
	Transitions uint64           `json:"warmup_transitions"`
	Committed   uint64           `json:"committed"`
	Target      uint64           `json:"target"`
	Expected    uint64           `json:"expected,omitempty"`
	Seconds     store.Float      `json:"seconds"`
	Compile     store.Float      `json:"compile_seconds"`
	Warmup      store.Float      `json:"warmup_seconds"`
	Sampling    store.Float      `json:"sampling_seconds"`
	SecondsLeft store.Float      `json:"seconds_left"`
	ESSRate     store.Float      `json:"ess_per_second"`
	NestedRHat  store.Float      `json:"nested_r_hat"`
	Leapfrogs   uint64           `json:"leapfrogs"`
	Divergences uint64           `json:"divergences"`
	Parameters  []parameterJSON  `json:"parameters"`
	Chains      []chainJSON      `json:"chains"`
	Points      []divergenceJSON `json:"diverged"`
	Places      []placeJSON      `json:"divergence_places"`
	Suspects    []uint32         `json:"suspect_chains"`
	Timing      bool             `json:"timing_dependent"`
	Late        []lateJSON       `json:"late_decisions"`
	Leases      []leaseJSON      `json:"packs"`
	Workers     []WorkerJSON     `json:"workers"`
	Rows        []rowsJSON       `json:"rows,omitempty"` // if workers share passes over the rows
}

type rowsJSON struct {
	Worker transport.PartyID `json:"worker"`
	Held   uint32            `json:"shards_in_memory"`
	Of     uint32            `json:"shards"`
	Rate   store.Float       `json:"passes_per_second"`
}

type parameterJSON struct {
	Name       string      `json:"name"`
	Mean       store.Float `json:"mean"`
	SD         store.Float `json:"sd"`
	MCSEMean   store.Float `json:"mcse_mean"`
	ESSMean    store.Float `json:"ess_mean"`
	RHat       store.Float `json:"r_hat"`
	NestedRHat store.Float `json:"nested_r_hat"`
	MCSE       store.Float `json:"mcse"` // an older name of mcse_mean
	ESS        store.Float `json:"ess"`  // likewise
}

type chainJSON struct {
	Chain       uint32      `json:"chain"`
	Worker      string      `json:"worker"`
	StepSize    store.Float `json:"step_size"`
	Acceptance  store.Float `json:"acceptance_rate"`
	BFMI        store.Float `json:"bfmi"`
	EBFMI       store.Float `json:"e_bfmi"` // an older name
	Leapfrogs   uint64      `json:"leapfrogs"`
	Divergences uint32      `json:"divergences"`
}

type divergenceJSON struct {
	Chain    uint32                 `json:"chain"`
	Draw     uint64                 `json:"draw"`
	Position map[string]store.Float `json:"position"`
}

type placeJSON struct {
	Parameter string      `json:"parameter"`
	Count     uint32      `json:"divergences"`
	Low       uint32      `json:"below_q10"`
	High      uint32      `json:"above_q90"`
	Median    store.Float `json:"median_share_below"`
}

// lateJSON is a warmup decision that was made without some late packs.
type lateJSON struct {
	Window   uint32             `json:"window"`
	Included uint32             `json:"included"` // number of packs that contributed
	Excluded []transport.PackID `json:"excluded"`
}

type leaseJSON struct {
	Pack      transport.PackID `json:"pack"`
	Epoch     transport.Epoch  `json:"epoch"`
	Worker    string           `json:"worker"`
	Committed uint64           `json:"committed_blocks"`
	Behind    uint64           `json:"behind"`
}

// NewStatusJSON converts a run's status.
func NewStatusJSON(c Run) StatusJSON {
	s := c.Status
	out := StatusJSON{
		Run: s.Run, Name: s.Name, State: s.State.String(), Text: Line(c), Share: c.Share(), Error: s.Error, Notice: s.Notice, Window: s.Window, Windows: s.Windows,
		Transitions: s.Transitions, Committed: s.Committed, Target: s.Target, Phase: phaseOf(s), Expected: s.Expected,
		Seconds: store.Float(s.Seconds), Compile: store.Float(s.Compile), Warmup: store.Float(s.Warmup), Sampling: store.Float(s.Sampling),
		SecondsLeft: store.Float(s.SecondsLeft), ESSRate: store.Float(s.ESSRate), NestedRHat: store.Float(s.NestedRHat),
		Leapfrogs: s.Leapfrogs, Divergences: s.Divergences,
		Parameters: []parameterJSON{}, Chains: []chainJSON{}, Points: []divergenceJSON{},
		Places: []placeJSON{}, Suspects: append([]uint32{}, s.Suspects...), Leases: []leaseJSON{}, Workers: []WorkerJSON{},
		Timing: s.TimingDependent, Late: []lateJSON{}, Verdict: NewVerdictJSON(verdict.OfStatus(s)),
	}
	for _, l := range s.Late {
		out.Late = append(out.Late, lateJSON(l))
	}
	for _, p := range s.Parameters {
		out.Parameters = append(out.Parameters, parameterJSON{
			p.Name, store.Float(p.Mean), store.Float(p.SD), store.Float(p.MCSE), store.Float(p.ESS), store.Float(p.RHat), store.Float(p.NestedRHat),
			store.Float(p.MCSE), store.Float(p.ESS),
		})
	}
	for _, x := range s.Chains {
		out.Chains = append(out.Chains, chainJSON{x.Chain, x.Worker, store.Float(x.StepSize), store.Float(x.Acceptance), store.Float(x.EBFMI), store.Float(x.EBFMI), x.Leapfrogs, x.Divergences})
	}
	for _, p := range s.Points {
		at := map[string]store.Float{}
		for i, name := range s.Names[:min(len(s.Names), len(p.Position))] {
			at[name] = store.Float(p.Position[i])
		}
		out.Points = append(out.Points, divergenceJSON{p.Chain, p.Draw, at})
	}
	for _, p := range s.Places {
		out.Places = append(out.Places, placeJSON{p.Name, p.Count, p.Low, p.High, store.Float(p.Median)})
	}
	for _, l := range s.Leases {
		out.Leases = append(out.Leases, leaseJSON{l.Lease.Pack, l.Lease.Epoch, l.Worker, l.Committed, l.Behind})
	}
	for _, w := range c.Rows {
		out.Rows = append(out.Rows, rowsJSON{w.Worker, w.Held, w.Of, store.Float(w.Rate)})
	}
	reducers := Reducers(c.Rows)
	for i := range c.Workers {
		out.Workers = append(out.Workers, NewWorkerJSON(&c.Workers[i], reducers))
	}
	return out
}

// Reducers returns the workers that take part in passes over rows. They are busy even if they have no packs.
func Reducers(rows []transport.HeldRows) map[transport.PartyID]bool {
	out := map[transport.PartyID]bool{}
	for _, x := range rows {
		out[x.Worker] = out[x.Worker] || x.Rate > 0
	}
	return out
}

// WorkerJSON is a worker as drey workers --json prints it.
type WorkerJSON struct {
	Worker       transport.PartyID `json:"worker"`
	Host         string            `json:"host"`
	Node         string            `json:"node"` // see Node
	Class        string            `json:"class"`
	Slots        uint32            `json:"slots"`
	Packs        uint32            `json:"packs"`
	LeapfrogRate store.Float       `json:"leapfrogs_per_second"`
	Silent       float64           `json:"silent_seconds"`
	Draining     bool              `json:"draining"`
	State        string            `json:"state"`
	Note         string            `json:"note,omitempty"` // why it is slow or left out
}

// NewWorkerJSON converts a worker's status. reducers is the result of Reducers.
func NewWorkerJSON(w *transport.WorkerSummary, reducers map[transport.PartyID]bool) WorkerJSON {
	return WorkerJSON{
		w.Worker, w.Host, Node(w), w.Class, w.Slots, w.Packs, store.Float(w.LeapfrogRate), float64(w.SinceMillis) / 1000, w.Draining, WorkerState(w, reducers), w.Note,
	}
}

// Node returns a worker's machine. That is its host, unless the host is a container whose node the worker has reported.
func Node(w *transport.WorkerSummary) string { return cmp.Or(w.Node, w.Host) }

// WorkerState describes a worker's activity in one word.
func WorkerState(w *transport.WorkerSummary, reducers map[transport.PartyID]bool) string {
	switch {
	case w.HasEnded():
		return "ended"
	case w.Lost():
		return "lost"
	case w.Draining:
		return "draining"
	case w.Packs > 0 || reducers[w.Worker]:
		return "busy"
	}
	return "idle"
}
