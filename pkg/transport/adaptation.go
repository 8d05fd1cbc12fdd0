package transport

import "fmt"

// maxPacks limits the packs that a decision lists to what fits in MaxMessage.
const maxPacks = 16384

// Moments is a pack's report at the end of a warmup window, or of a round of the last window.
type Moments struct {
	Lease       LeaseRef
	Worker      PartyID   // sender
	Window      uint32    // warmup window, from 0
	Round       uint32    // round within the window, from 0
	Block       uint64    // index of the block that ends the window or round
	Digest      Digest    // of that block: the moments count once it is in the ledger
	Decision    uint64    // version of the decision that the draws used
	LogStepSize []float64 // log of each chain's averaged step size
	Acceptance  []float64 // mean acceptance rate of each chain
	Leapfrogs   uint64    // leapfrog steps in the window
	Divergences uint32    // divergent transitions in the window
	Content     Payload   // per-chain reports, encoded by package adapt; if large, an object in Results
}

func (m *Moments) fields(c *codec) {
	m.Lease.visit(c)
	c.party("Worker", &m.Worker)
	c.u32("Window", &m.Window)
	c.u32("Round", &m.Round)
	c.u64("Block", &m.Block)
	c.digest("Digest", &m.Digest)
	c.u64("Decision", &m.Decision)
	c.floats("LogStepSize", &m.LogStepSize, maxChains)
	c.floats("Acceptance", &m.Acceptance, maxChains)
	c.u64("Leapfrogs", &m.Leapfrogs)
	c.u32("Divergences", &m.Divergences)
	m.Content.visit(c, "Content")
}

// Subject implements Sealed.
func (m *Moments) Subject() Subject {
	return Subject{Channel: Statistics, Run: m.Lease.Run, Pack: m.Lease.Pack, Party: m.Worker}
}

func (m *Moments) id() string {
	return fmt.Sprintf("%s/%d/%d.%d/%d", m.Lease.Run, m.Lease.Pack, m.Window, m.Round, m.Lease.Epoch)
}

func (m *Moments) check() error {
	if len(m.LogStepSize) != len(m.Acceptance) {
		return fmt.Errorf("field Acceptance: %d chains, LogStepSize has %d", len(m.Acceptance), len(m.LogStepSize))
	}
	return nil
}

// Included identifies a pack whose moments a decision used.
type Included struct {
	Pack   PackID
	Digest Digest // of the block that ended the pack's window
}

// Excluded identifies a pack that a decision left out.
type Excluded struct {
	Pack   PackID
	Reason string
}

// Decision is the adaptation result that ends a warmup window for all packs. Recipients apply it without recomputing
// anything.
type Decision struct {
	Run             RunID
	Version         uint64 // consecutive, from 1
	Window          uint32 // the window that ends
	Round           uint32 // round within the window
	StepSize        float64
	Metric          Payload    // the full decision with its metric, encoded by package adapt; if large, an object in Outcome
	Included        []Included // contributing packs, in order; empty means all
	Excluded        []Excluded // packs that were late, if the run allows that
	Next            uint32     // index in Manifest.Warmup of the next block
	Sampling        bool       // warmup is over and sampling follows
	TimingDependent bool       // timing affected the decision, so the run is not bit-reproducible
	Suspects        []uint32   // outlier chains at the end of warmup
	Term            uint64     // leader term of the deciding coordinator
}

func (m *Decision) fields(c *codec) {
	c.run("Run", &m.Run)
	m.visit(c)
}

func (m *Decision) visit(c *codec) {
	c.u64("Version", &m.Version)
	c.u32("Window", &m.Window)
	c.u32("Round", &m.Round)
	c.f64("StepSize", &m.StepSize)
	m.Metric.visit(c, "Metric")
	list(c, "Included", &m.Included, maxPacks, func(c *codec, i *Included) {
		c.pack("Pack", &i.Pack)
		c.digest("Digest", &i.Digest)
	})
	list(c, "Excluded", &m.Excluded, maxPacks, func(c *codec, e *Excluded) {
		c.pack("Pack", &e.Pack)
		c.text("Reason", &e.Reason, maxText)
	})
	c.u32("Next", &m.Next)
	c.flag("Sampling", &m.Sampling)
	c.flag("TimingDependent", &m.TimingDependent)
	list(c, "Suspects", &m.Suspects, maxChains, func(c *codec, n *uint32) { c.u32("Chain", n) })
	c.u64("Term", &m.Term)
}

// Subject implements Sealed.
func (m *Decision) Subject() Subject { return Subject{Channel: Decisions, Run: m.Run} }

// Catchup requests the decision that follows a version. A worker that missed decisions repeats it until it is up to
// date. Reply: CatchupReply.
type Catchup struct {
	Command Command
	Run     RunID
	After   uint64 // version; 0 for the first
}

func (m *Catchup) fields(c *codec) {
	m.Command.visit(c)
	c.run("Run", &m.Run)
	c.u64("After", &m.After)
}

// Subject implements Sealed.
func (m *Catchup) Subject() Subject { return control(m, m.Command.Party) }

// CatchupReply holds the next decision and the latest version.
type CatchupReply struct {
	Latest   uint64   // version of the last decision, 0 before the first
	Decision Decision // the decision after the requested version; its Version is 0 if there is none
}

func (m *CatchupReply) fields(c *codec) {
	c.u64("Latest", &m.Latest)
	outer := c.where
	c.where += "Decision."
	c.run("Run", &m.Decision.Run)
	m.Decision.visit(c)
	c.where = outer
}
