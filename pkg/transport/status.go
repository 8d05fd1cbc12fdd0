package transport

import (
	"math"
	"slices"
	"time"
)

// Bounds on what status messages list; the coordinator chooses the worst or latest.
const (
	maxParameters  = 256
	maxDivergences = 128
	maxPosition    = 512 // coordinates per position
	maxPlaces      = 16
	maxListed      = 2048 // chains and packs
	maxWorkers     = 2048
)

// Status requests a run's status. Reply: RunStatus.
type Status struct {
	Command Command
	Run     RunID
	Phase   bool // fill in Phase and Expected

	Request  bool // fill in Request, together with Phase. If the run has one, leave out the lists
	Attached bool // the sender waits for the run, which therefore does not pause; together with Request
	Verdict  bool // fill in Verdict, together with Phase
}

func (m *Status) fields(c *codec) {
	m.Command.visit(c)
	c.run("Run", &m.Run)
	c.more(func() bool { return m.Phase }, func(c *codec) { c.flag("Phase", &m.Phase) })
	c.more(func() bool { return m.Request }, func(c *codec) {
		c.flag("Request", &m.Request)
		c.flag("Attached", &m.Attached)
	})
	c.more(func() bool { return m.Verdict }, func(c *codec) { c.flag("Verdict", &m.Verdict) })
}

// Subject implements Sealed.
func (m *Status) Subject() Subject { return control(m, m.Command.Party) }

// StatisticPrefix prefixes the Name of a ParameterStatus that reports only the mean of a kernel-specific statistic.
const StatisticPrefix = "stat:"

// ParameterStatus is the diagnostics of one element of a site, over committed draws. What can't be computed yet is NaN.
type ParameterStatus struct {
	Name       string // with its index: theta[3]
	Mean       float64
	SD         float64
	MCSE       float64 // of the mean
	ESS        float64
	RHat       float64 // split
	NestedRHat float64
}

// ChainStatus holds a chain's diagnostics over committed draws.
type ChainStatus struct {
	Chain       uint32
	Worker      string // producer of its last block
	StepSize    float64
	Acceptance  float64 // mean acceptance rate
	EBFMI       float64
	Leapfrogs   uint64 // scaled to the furthest chain's draw count, so that running chains are comparable
	Divergences uint32
}

// DivergencePoint is where a transition diverged.
type DivergencePoint struct {
	Chain    uint32
	Draw     uint64
	Position []float64 // start of the trajectory, ordered like RunStatus.Names
}

// DivergencePlace locates the starts of divergent trajectories in one parameter's marginal. By chance, a tenth would
// fall in each tail.
type DivergencePlace struct {
	Name   string
	Count  uint32  // divergences located
	Low    uint32  // number that start below the 10 % quantile of all draws
	High   uint32  // number that start above the 90 % quantile
	Median float64 // median fractional rank of their starts
}

// LeaseStatus is the state of a pack's lease.
type LeaseStatus struct {
	Lease     LeaseRef
	Worker    string // holder; empty if none
	Committed uint64 // blocks in the ledger
	Behind    uint64 // blocks behind the furthest pack
}

// RunStatus is the state of a run: the reply to Status, and published as it changes.
type RunStatus struct {
	Run         RunID
	Name        string
	State       RunState
	Error       string  // why it failed
	Notice      string  // what blocks progress and what to do about it; empty if nothing does
	Window      uint32  // current warmup window
	Windows     uint32  // total warmup windows; 0 during a lockstep warmup, whose rounds so far are in Window
	Transitions uint64  // warmup transitions per chain, done and planned; warmup may end early
	Committed   uint64  // draws of all chains in the ledger
	Target      uint64  // target for Committed
	Seconds     float64 // elapsed time, including waiting for workers
	Warmup      float64 // seconds until the last chain finished warmup
	Sampling    float64 // seconds since then
	ESSRate     float64 // smallest ESS per second of sampling
	SecondsLeft float64 // until the target or the stop rule is met; NaN if unknown
	NestedRHat  float64 // the largest
	Leapfrogs   uint64
	Divergences uint64
	Parameters  []ParameterStatus // the worst, by R-hat and by ESS
	Chains      []ChainStatus
	Names       []string          // names of the coordinates of a DivergencePoint
	Points      []DivergencePoint // the latest divergences
	Places      []DivergencePlace // parameters with divergences concentrated in a tail, clearest first
	Suspects    []uint32          // outlier chains after pooled warmup, which may be in a separate mode
	Leases      []LeaseStatus

	TimingDependent bool         // timing may affect the draws, because warmup has a deadline
	Late            []LateStatus // warmup decisions that excluded late packs
	Compile         float64      // longest compile time in seconds, included in the waiting and warmup times

	// Phase describes work of unknown length, such as "warmup, round 12, 85 % agreement". Displays show it instead of the
	// state and a percentage. It is empty otherwise.
	Phase string
	// Expected is the value of Committed at which the stop rule is expected to end the run, at most Target. It is 0 for a
	// run without a rule, and once the run has ended.
	Expected uint64
	// Request is the state of the user's request from which the run comes, as JSON. It is empty if there is none.
	Request []byte
	// Verdict says whether the run has converged, and if not why, as JSON. It is empty if nothing has been checked.
	Verdict []byte
}

// Worst returns the largest R-hat and the smallest ESS of the parameters, or NaN while they are unknown.
func (m *RunStatus) Worst() (rhat, ess float64) {
	rhat, ess = math.NaN(), math.NaN()
	for _, p := range m.Parameters {
		if !(p.RHat <= rhat) && !math.IsNaN(p.RHat) {
			rhat = p.RHat
		}
		if !(p.ESS >= ess) && !math.IsNaN(p.ESS) {
			ess = p.ESS
		}
	}
	return rhat, ess
}

// LateStatus is a warmup decision that excluded some packs.
type LateStatus struct {
	Window   uint32 // the warmup window that it ended
	Included uint32 // number of packs used
	Excluded []PackID
}

func (m *RunStatus) fields(c *codec) {
	m.head(c)
	list(c, "Parameters", &m.Parameters, maxParameters, visitParameter)
	list(c, "Chains", &m.Chains, maxListed, visitChain)
	list(c, "Names", &m.Names, maxPosition, func(c *codec, s *string) { c.text("Name", s, maxText) })
	list(c, "Points", &m.Points, maxDivergences, func(c *codec, p *DivergencePoint) {
		c.u32("Chain", &p.Chain)
		c.u64("Draw", &p.Draw)
		c.floats("Position", &p.Position, maxPosition)
	})
	list(c, "Places", &m.Places, maxPlaces, func(c *codec, p *DivergencePlace) {
		c.text("Name", &p.Name, maxText)
		c.u32("Count", &p.Count)
		c.u32("Low", &p.Low)
		c.u32("High", &p.High)
		c.f64("Median", &p.Median)
	})
	list(c, "Suspects", &m.Suspects, maxListed, func(c *codec, n *uint32) { c.u32("Chain", n) })
	list(c, "Leases", &m.Leases, maxListed, func(c *codec, l *LeaseStatus) {
		l.Lease.visit(c)
		c.text("Worker", &l.Worker, MaxToken)
		c.u64("Committed", &l.Committed)
		c.u64("Behind", &l.Behind)
	})
	hasPhase := func() bool { return m.Phase != "" || m.Expected > 0 || len(m.Request) > 0 || len(m.Verdict) > 0 }
	c.more(func() bool { return m.TimingDependent || m.Compile > 0 || hasPhase() }, func(c *codec) {
		c.flag("TimingDependent", &m.TimingDependent)
		list(c, "Late", &m.Late, maxSteps, func(c *codec, l *LateStatus) {
			c.u32("Window", &l.Window)
			c.u32("Included", &l.Included)
			list(c, "Excluded", &l.Excluded, maxListed, func(c *codec, p *PackID) { c.pack("Pack", p) })
		})
		c.more(func() bool { return m.Compile > 0 }, func(c *codec) { c.f64("Compile", &m.Compile) })
		c.more(hasPhase, func(c *codec) {
			c.text("Phase", &m.Phase, MaxName)
			c.u64("Expected", &m.Expected)
			c.more(func() bool { return len(m.Request) > 0 }, func(c *codec) { c.bytes("Request", &m.Request, MaxMessage) })
			c.more(func() bool { return len(m.Verdict) > 0 }, func(c *codec) { c.bytes("Verdict", &m.Verdict, MaxMessage) })
		})
	})
}

func (m *RunStatus) head(c *codec) {
	c.run("Run", &m.Run)
	c.text("Name", &m.Name, MaxName)
	c.choice("State", (*uint8)(&m.State), uint8(runStates))
	c.text("Error", &m.Error, maxText)
	c.text("Notice", &m.Notice, maxText)
	c.u32("Window", &m.Window)
	c.u32("Windows", &m.Windows)
	c.u64("Transitions", &m.Transitions)
	c.u64("Committed", &m.Committed)
	c.u64("Target", &m.Target)
	c.f64("Seconds", &m.Seconds)
	c.f64("Warmup", &m.Warmup)
	c.f64("Sampling", &m.Sampling)
	c.f64("ESSRate", &m.ESSRate)
	c.f64("SecondsLeft", &m.SecondsLeft)
	c.f64("NestedRHat", &m.NestedRHat)
	c.u64("Leapfrogs", &m.Leapfrogs)
	c.u64("Divergences", &m.Divergences)
}

func visitParameter(c *codec, p *ParameterStatus) {
	c.text("Name", &p.Name, maxText)
	c.f64("Mean", &p.Mean)
	c.f64("SD", &p.SD)
	c.f64("MCSE", &p.MCSE)
	c.f64("ESS", &p.ESS)
	c.f64("RHat", &p.RHat)
	c.f64("NestedRHat", &p.NestedRHat)
}

func visitChain(c *codec, s *ChainStatus) {
	c.u32("Chain", &s.Chain)
	c.text("Worker", &s.Worker, MaxToken)
	c.f64("StepSize", &s.StepSize)
	c.f64("Acceptance", &s.Acceptance)
	c.f64("EBFMI", &s.EBFMI)
	c.u64("Leapfrogs", &s.Leapfrogs)
	c.u32("Divergences", &s.Divergences)
}

// Subject implements Sealed.
func (m *RunStatus) Subject() Subject { return Subject{Channel: Progress, Run: m.Run} }

// Runs asks which runs there are. Reply: RunList.
type Runs struct {
	Command Command
	Details bool // fill in Details, listing fewer runs if there are very many
	People  bool // fill in People, together with Details

	Convergence bool // fill in Convergence, together with People
	Stalls      bool // fill in Stalls, together with Convergence
	Phases      bool // fill in Phases, together with Stalls
	Verdicts    bool // fill in Verdicts, together with Phases
}

func (m *Runs) fields(c *codec) {
	m.Command.visit(c)
	c.more(func() bool { return m.Details }, func(c *codec) { c.flag("Details", &m.Details) })
	c.more(func() bool { return m.People }, func(c *codec) { c.flag("People", &m.People) })
	c.more(func() bool { return m.Convergence }, func(c *codec) { c.flag("Convergence", &m.Convergence) })
	c.more(func() bool { return m.Stalls }, func(c *codec) { c.flag("Stalls", &m.Stalls) })
	c.more(func() bool { return m.Phases }, func(c *codec) { c.flag("Phases", &m.Phases) })
	c.more(func() bool { return m.Verdicts }, func(c *codec) { c.flag("Verdicts", &m.Verdicts) })
}

// Subject implements Sealed.
func (m *Runs) Subject() Subject { return control(m, m.Command.Party) }

// RunSummary is an entry of a RunList.
type RunSummary struct {
	Run       RunID
	Name      string
	State     RunState
	Chains    uint32
	Committed uint64 // draws of all chains
	Target    uint64 // target for Committed
	Submitted int64  // ns since 1970, UTC
}

// RunDetails holds the optional details of a RunList entry.
type RunDetails struct {
	Model    string
	Progress float64 // completed fraction of warmup, then of sampling: 0 to 1
	Workers  uint32  // workers that hold its packs
	Bytes    uint64  // size of its directory on the leader
}

// RunPeople gives a run's submitter and queue position.
type RunPeople struct {
	By    string // who submitted it: the name of a certificate, or USER@HOST as the submitter says; "" where that is not known
	Place uint32 // position among the runs waiting for workers, from 1; 0 if not waiting
}

// RunConvergence summarises a run's convergence diagnostics. Unknown numbers are NaN.
type RunConvergence struct {
	RHat    float64 // the largest
	ESS     float64 // the smallest
	Verdict string  // such as "converged"; "" while the run is active, or if its draws have not been checked
}

// RunStall says what a run that makes no progress is waiting for.
type RunStall struct {
	Run    RunID
	Notice string // as in RunStatus
}

// RunPhase is the progress of an active run whose length is not known in advance.
type RunPhase struct {
	Run         RunID
	Text        string  // RunStatus.Phase
	SecondsLeft float64 // until its stop rule is expected to hold; 0 if unknown
}

// RunList replies to Runs, the latest last.
type RunList struct {
	Runs    []RunSummary
	Details []RunDetails // one per run, or empty
	People  []RunPeople  // likewise

	Convergence []RunConvergence // likewise
	Stalls      []RunStall       // the stalled runs, oldest first, as many as fit
	Phases      []RunPhase       // the runs with a RunStatus.Phase or a stop rule, likewise
	Verdicts    [][]byte         // one per run, or empty: RunStatus.Verdict, without its texts and figures
}

func (m *RunList) fields(c *codec) {
	list(c, "Runs", &m.Runs, maxRuns, func(c *codec, r *RunSummary) {
		c.run("Run", &r.Run)
		c.text("Name", &r.Name, MaxName)
		c.choice("State", (*uint8)(&r.State), uint8(runStates))
		c.u32("Chains", &r.Chains)
		c.u64("Committed", &r.Committed)
		c.u64("Target", &r.Target)
		c.i64("Submitted", &r.Submitted)
	})
	c.more(func() bool { return len(m.Details) > 0 }, func(c *codec) {
		list(c, "Details", &m.Details, maxRuns, func(c *codec, d *RunDetails) {
			c.text("Model", &d.Model, MaxName)
			c.f64("Progress", &d.Progress)
			c.u32("Workers", &d.Workers)
			c.u64("Bytes", &d.Bytes)
		})
	})
	c.more(func() bool { return len(m.People) > 0 }, func(c *codec) {
		list(c, "People", &m.People, maxRuns, func(c *codec, p *RunPeople) {
			c.text("By", &p.By, MaxName)
			c.u32("Place", &p.Place)
		})
	})
	c.more(func() bool { return len(m.Convergence) > 0 }, func(c *codec) {
		list(c, "Convergence", &m.Convergence, maxRuns, func(c *codec, x *RunConvergence) {
			c.f64("RHat", &x.RHat)
			c.f64("ESS", &x.ESS)
			c.text("Verdict", &x.Verdict, MaxToken)
		})
	})
	c.more(func() bool { return len(m.Stalls) > 0 }, func(c *codec) {
		list(c, "Stalls", &m.Stalls, maxRuns, func(c *codec, s *RunStall) {
			c.run("Run", &s.Run)
			c.text("Notice", &s.Notice, maxText)
		})
	})
	c.more(func() bool { return len(m.Phases) > 0 }, func(c *codec) {
		list(c, "Phases", &m.Phases, maxRuns, func(c *codec, p *RunPhase) {
			c.run("Run", &p.Run)
			c.text("Text", &p.Text, MaxName)
			c.f64("SecondsLeft", &p.SecondsLeft)
		})
	})
	c.more(func() bool { return len(m.Verdicts) > 0 }, func(c *codec) {
		list(c, "Verdicts", &m.Verdicts, maxRuns, func(c *codec, v *[]byte) { c.bytes("Verdict", v, MaxMessage) })
	})
}

// Phase returns a run's entry in Phases, or the zero value.
func (m *RunList) Phase(run RunID) RunPhase {
	for _, p := range m.Phases {
		if p.Run == run {
			return p
		}
	}
	return RunPhase{}
}

// Stall returns what a run is waiting for, or "" if it is not listed as stalled.
func (m *RunList) Stall(run RunID) string {
	for _, s := range m.Stalls {
		if s.Run == run {
			return s.Notice
		}
	}
	return ""
}

// Workers asks which workers there are. Reply: WorkerList.
type Workers struct {
	Command Command
	Ended   bool // include workers that recently exited cleanly: draining, without packs and silent
	About   bool // fill in Version and Autoscales
	Classes bool // fill in Classes, together with About
	Notes   bool // fill in WorkerSummary.Note and Troubled
	Nodes   bool // fill in WorkerSummary.Node, together with Notes
}

func (m *Workers) fields(c *codec) {
	m.Command.visit(c)
	c.more(func() bool { return m.Ended || m.About || m.Notes }, func(c *codec) {
		c.flag("Ended", &m.Ended)
		c.more(func() bool { return m.About }, func(c *codec) { c.flag("About", &m.About) })
		c.more(func() bool { return m.Classes }, func(c *codec) { c.flag("Classes", &m.Classes) })
		c.more(func() bool { return m.Notes }, func(c *codec) { c.flag("Notes", &m.Notes) })
		c.more(func() bool { return m.Notes && m.Nodes }, func(c *codec) { c.flag("Nodes", &m.Nodes) })
	})
}

// Subject implements Sealed.
func (m *Workers) Subject() Subject { return control(m, m.Command.Party) }

// WorkerSummary is an entry of a WorkerList.
type WorkerSummary struct {
	Worker       PartyID
	Host         string
	Class        string // replay class
	Slots        uint32
	Packs        uint32  // leases held
	LeapfrogRate float64 // per second
	SinceMillis  uint64  // since it was last heard from
	Draining     bool

	Note     string // why it is slow or left out, such as "left out: the disk is full"; empty if it is neither
	Troubled bool   // its storage, disk or memory has lately failed

	Node string // as in Register
}

// SilentTime is how long a live worker may be silent: several heartbeats.
const SilentTime = 10 * time.Second

// Lost reports whether a worker has been silent for longer than SilentTime, as when it has died or is unreachable.
func (w *WorkerSummary) Lost() bool { return w.SinceMillis > uint64(SilentTime.Milliseconds()) }

// HasEnded reports whether a worker has exited cleanly.
func (w *WorkerSummary) HasEnded() bool { return w.Draining && w.Packs == 0 && w.Lost() }

// WorkerList replies to Workers, by name.
type WorkerList struct {
	Workers []WorkerSummary

	Version    string // of the coordinator's drey; the replay classes of workers of that version end with it
	Autoscales bool   // the coordinator starts workers as runs need them

	Classes []ClassFeatures // of the replay classes whose workers have announced what they support
}

// ClassFeatures is what the workers of a replay class support.
type ClassFeatures struct {
	Class    string
	Features []string // those that Register lists
}

func (m *WorkerList) fields(c *codec) {
	list(c, "Workers", &m.Workers, maxWorkers, func(c *codec, w *WorkerSummary) {
		c.party("Worker", &w.Worker)
		c.text("Host", &w.Host, 4*MaxToken)
		c.text("Class", &w.Class, maxText)
		c.u32("Slots", &w.Slots)
		c.u32("Packs", &w.Packs)
		c.f64("LeapfrogRate", &w.LeapfrogRate)
		c.u64("SinceMillis", &w.SinceMillis)
		c.flag("Draining", &w.Draining)
	})
	hasNodes := func() bool { return slices.ContainsFunc(m.Workers, func(w WorkerSummary) bool { return w.Node != "" }) }
	noted := func() bool {
		return hasNodes() || slices.ContainsFunc(m.Workers, func(w WorkerSummary) bool { return w.Note != "" || w.Troubled })
	}
	c.more(func() bool { return m.Version != "" || m.Autoscales || len(m.Classes) > 0 || noted() }, func(c *codec) {
		c.text("Version", &m.Version, maxText)
		c.flag("Autoscales", &m.Autoscales)
		c.more(func() bool { return len(m.Classes) > 0 }, func(c *codec) {
			list(c, "Classes", &m.Classes, maxWorkers, func(c *codec, x *ClassFeatures) {
				c.text("Class", &x.Class, maxText)
				c.features(&x.Features)
			})
		})
		c.more(noted, m.notes)
		c.more(hasNodes, m.nodes)
	})
}

// notes visits the later fields of all Workers, as a second list.
func (m *WorkerList) notes(c *codec) {
	var notes []WorkerSummary
	if c.mode == writing {
		notes = m.Workers
	}
	list(c, "Notes", &notes, maxWorkers, func(c *codec, w *WorkerSummary) {
		c.text("Note", &w.Note, maxNote)
		c.flag("Troubled", &w.Troubled)
	})
	if c.mode != reading || c.err != nil {
		return
	}
	if len(notes) > 0 && len(notes) != len(m.Workers) {
		c.fail("Notes", "%d for %d workers", len(notes), len(m.Workers))
		return
	}
	for i, w := range notes {
		m.Workers[i].Note, m.Workers[i].Troubled = w.Note, w.Troubled
	}
}

// nodes visits the nodes of all Workers, as a third list.
func (m *WorkerList) nodes(c *codec) {
	var nodes []WorkerSummary
	if c.mode == writing {
		nodes = m.Workers
	}
	list(c, "Nodes", &nodes, maxWorkers, func(c *codec, w *WorkerSummary) { c.text("Node", &w.Node, 4*MaxToken) })
	if c.mode != reading || c.err != nil {
		return
	}
	if len(nodes) != len(m.Workers) {
		c.fail("Nodes", "%d for %d workers", len(nodes), len(m.Workers))
		return
	}
	for i, w := range nodes {
		m.Workers[i].Node = w.Node
	}
}

// PackProgress is a worker's progress on a pack, including uncommitted work.
type PackProgress struct {
	Lease       LeaseRef
	Block       uint64 // block in progress
	Uncommitted uint32 // blocks that it has sent and not seen committed
	Draws       uint64 // per chain, in the current phase; within block 0, the rounds of a lockstep warmup
	Divergences uint64
}

// Heartbeat is a worker's status report, sent about once a second. It does not renew leases; Renew does.
type Heartbeat struct {
	Worker       PartyID
	Sequence     uint64  // of the heartbeat, so that late ones can be dropped
	LeapfrogRate float64 // recent leapfrog steps per second
	Busy         float64 // recent fraction of time spent in programs
	MemoryBytes  uint64  // of the process
	Packs        []PackProgress
	Compiled     []Compilation    // compile times for the runs whose packs it holds
	Host         string           // repeated from Register, which a new leader has not seen
	Slots        uint32           // likewise
	Leaving      bool             // it has released all packs and is about to exit
	Warmups      []WarmupProgress // of the lockstep warmups that it drives
}

// WarmupProgress says how far the chains of a lockstep warmup agree.
type WarmupProgress struct {
	Run       RunID
	Agreement float64 // the share of the parameters that pass the warmup's convergence test
}

// Compilation is how long a worker took to compile the program of a run.
type Compilation struct {
	Run    RunID
	Millis uint32
}

func (m *Heartbeat) fields(c *codec) {
	c.party("Worker", &m.Worker)
	c.u64("Sequence", &m.Sequence)
	c.f64("LeapfrogRate", &m.LeapfrogRate)
	c.f64("Busy", &m.Busy)
	c.u64("MemoryBytes", &m.MemoryBytes)
	list(c, "Packs", &m.Packs, maxLeases, func(c *codec, p *PackProgress) {
		p.Lease.visit(c)
		c.u64("Block", &p.Block)
		c.u32("Uncommitted", &p.Uncommitted)
		c.u64("Draws", &p.Draws)
		c.u64("Divergences", &p.Divergences)
	})
	introduces := func() bool { return m.Host != "" || m.Slots > 0 || m.Leaving }
	c.more(func() bool { return len(m.Compiled) > 0 || introduces() }, func(c *codec) {
		list(c, "Compiled", &m.Compiled, maxLeases, func(c *codec, x *Compilation) {
			c.run("Run", &x.Run)
			c.u32("Millis", &x.Millis)
		})
		c.more(introduces, func(c *codec) {
			c.text("Host", &m.Host, 4*MaxToken)
			c.u32("Slots", &m.Slots)
			c.flag("Leaving", &m.Leaving)
		})
	})
	c.more(func() bool { return len(m.Warmups) > 0 }, func(c *codec) {
		list(c, "Warmups", &m.Warmups, maxLeases, func(c *codec, w *WarmupProgress) {
			c.run("Run", &w.Run)
			c.f64("Agreement", &w.Agreement)
		})
	})
}

// Subject implements Sealed.
func (m *Heartbeat) Subject() Subject { return Subject{Channel: Heartbeats, Party: m.Worker} }
