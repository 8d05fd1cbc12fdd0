package transport

import (
	"fmt"
)

// Bounds on requests for sums over rows.
const (
	maxSpans   = 1 << 15
	maxSharers = 256
	maxPass    = 256 // bytes
)

// Sharers reports which shards a worker holds of a data-parallel run, and asks which workers can share its passes over
// the data. Reply: SharerList.
type Sharers struct {
	Command Command
	Run     RunID
	Held    uint32  // shards in its memory
	Of      uint32  // total number of shards
	Rate    float64 // recent passes per second
	// All asks for every such worker instead of a small group, beginning with those that hold packs of the run. The
	// request then reports nothing.
	All bool
	// Pass is the progress of the pass that a job is making, for its submitter.
	Pass string

	// The remaining fields are only for a coordinator that gives SharerList.Weights.
	Seconds float64 // since its last report
	Busy    float64 // seconds that it spent on its parts of the passes that ended in that time
	Summed  uint32  // the shards of those parts
	Overdue string  // a peer that it has dropped for being far slower than the others; sent with All
}

func (m *Sharers) fields(c *codec) {
	m.Command.visit(c)
	c.run("Run", &m.Run)
	c.u32("Held", &m.Held)
	c.u32("Of", &m.Of)
	c.f64("Rate", &m.Rate)
	c.more(func() bool { return m.All }, func(c *codec) { c.flag("All", &m.All) })
	c.more(func() bool { return m.Pass != "" }, func(c *codec) { c.text("Pass", &m.Pass, maxPass) })
	c.more(func() bool { return m.Seconds != 0 || m.Busy != 0 || m.Summed > 0 || m.Overdue != "" }, func(c *codec) {
		c.f64("Seconds", &m.Seconds)
		c.f64("Busy", &m.Busy)
		c.u32("Summed", &m.Summed)
		c.text("Overdue", &m.Overdue, MaxToken)
	})
}

// Subject implements Sealed.
func (m *Sharers) Subject() Subject { return control(m, m.Command.Party) }

// SharerList lists workers, by name unless all were asked for, including the requester.
type SharerList struct {
	Workers []Sharer
	// Weights has each worker's relative share of the rows, from its slots and its measured speed; 0 leaves it out. It is sent
	// only to workers that have announced that they can use it.
	Weights []uint32
}

// Sharer is an entry of a SharerList.
type Sharer struct {
	Worker PartyID
	Slots  uint32 // as in Register: its cores
}

func (m *SharerList) fields(c *codec) {
	list(c, "Workers", &m.Workers, maxSharers, func(c *codec, s *Sharer) {
		c.party("Worker", &s.Worker)
		c.u32("Slots", &s.Slots)
	})
	c.more(func() bool { return len(m.Weights) > 0 }, func(c *codec) {
		list(c, "Weights", &m.Weights, maxSharers, func(c *codec, w *uint32) { c.u32("Weight", w) })
	})
}

// Span is a range of consecutive shards.
type Span struct{ From, Until uint32 } // half-open

func spans(c *codec, v *[]Span) {
	list(c, "Shards", v, maxSpans, func(c *codec, s *Span) {
		c.u32("From", &s.From)
		c.u32("Until", &s.Until)
	})
}

// Spans compresses ascending shard numbers into spans.
func Spans(shards []int) (out []Span) {
	for _, i := range shards {
		if n := len(out); n > 0 && out[n-1].Until == uint32(i) {
			out[n-1].Until++
		} else {
			out = append(out, Span{uint32(i), uint32(i) + 1})
		}
	}
	return out
}

// maxShards limits the shards in a request: 17 billion rows.
const maxShards = 1 << 20

// Shards is the inverse of Spans.
func Shards(spans []Span) (out []int) {
	for _, s := range spans {
		for i := s.From; i < s.Until; i++ {
			out = append(out, int(i))
		}
	}
	return out
}

func checkSpans(spans []Span) error {
	last := uint32(0)
	for i, s := range spans {
		if s.Until <= s.From || s.From < last || s.Until > maxShards {
			return fmt.Errorf("field Shards[%d]: from %d until %d after %d", i, s.From, s.Until, last)
		}
		last = s.Until
	}
	return nil
}

// HoldRows asks another worker to open a run, and to load shards of its data. It is repeated until they are ready, and
// then to keep the run open. Reply: Holding.
type HoldRows struct {
	To        PartyID
	Run       RunID
	Manifest  Payload // as in Grant
	Key       []byte
	Signature []byte
	Shards    []Span
}

func (m *HoldRows) fields(c *codec) {
	c.party("To", &m.To)
	c.run("Run", &m.Run)
	m.Manifest.visit(c, "Manifest")
	c.bytes("Key", &m.Key, maxKey)
	c.bytes("Signature", &m.Signature, maxSignature)
	spans(c, &m.Shards)
}

func (m *HoldRows) check() error { return checkSpans(m.Shards) }

// Subject implements Sealed.
func (m *HoldRows) Subject() Subject { return addressed(Rows, m, m.To) }

// Holding reports whether the shards requested by HoldRows are loaded.
type Holding struct{ Ready bool }

func (m *Holding) fields(c *codec) { c.flag("Ready", &m.Ready) }

// CallRows is a request of a call, in which another worker of the same version makes its part of a pass over a run's rows,
// moves its replicas, or runs tasks of its lockstep warmup.
// A call takes as many requests as are needed to send its input, to wait, and to fetch its output. Reply: CallResult. The
// error has kind NotFound unless HoldRows has opened the run.
type CallRows struct {
	To       PartyID
	Run      RunID
	Manifest Digest  // of its bytes
	Call     Command // identifies it
	Size     uint32  // of the whole input
	Offset   uint32  // of Input in it
	Input    []byte
	Received uint32 // bytes of the output that the requester has
}

func (m *CallRows) fields(c *codec) {
	c.party("To", &m.To)
	c.run("Run", &m.Run)
	c.digest("Manifest", &m.Manifest)
	m.Call.visit(c)
	c.u32("Size", &m.Size)
	c.u32("Offset", &m.Offset)
	c.bytes("Input", &m.Input, MaxInline)
	c.u32("Received", &m.Received)
}

// Subject implements Sealed.
func (m *CallRows) Subject() Subject { return addressed(Rows, m, m.To) }

// CallResult reports on a call. It is sent as soon as the call is done, and otherwise within a second.
type CallResult struct {
	Output []byte // from CallRows.Received on, as much as fits; empty until the call is done
	Size   uint32 // of the whole output; 0 until then
}

func (m *CallResult) fields(c *codec) {
	c.bytes("Output", &m.Output, MaxInline)
	c.u32("Size", &m.Size)
}

// Holdings asks which workers hold shards of a run. Reply: HoldingList.
type Holdings struct {
	Command Command
	Run     RunID
}

func (m *Holdings) fields(c *codec) {
	m.Command.visit(c)
	c.run("Run", &m.Run)
}

// Subject implements Sealed.
func (m *Holdings) Subject() Subject { return control(m, m.Command.Party) }

// HeldRows is a worker's report from Sharers.
type HeldRows struct {
	Worker PartyID
	Held   uint32
	Of     uint32
	Rate   float64
}

// HoldingList lists the workers that hold shards, by name.
type HoldingList struct{ Workers []HeldRows }

func (m *HoldingList) fields(c *codec) {
	list(c, "Workers", &m.Workers, maxWorkers, func(c *codec, w *HeldRows) {
		c.party("Worker", &w.Worker)
		c.u32("Held", &w.Held)
		c.u32("Of", &w.Of)
		c.f64("Rate", &w.Rate)
	})
}
