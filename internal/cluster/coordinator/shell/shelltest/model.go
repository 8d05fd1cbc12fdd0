package shelltest

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Parameters is the number of parameters in the fake model.
const Parameters = 10

// NewManifest returns the manifest of a run without warmup, with the given number of chains and pack width.
func NewManifest(chains, width uint32) *transport.Manifest {
	return &transport.Manifest{
		Precision: "f64", Seed: 20261121, Chains: chains, Width: width, Super: 1, Block: 10, Draws: 100, Thin: 1, Lease: 15_000,
		Kernel: transport.KernelSpec{Name: "nuts", Metric: "diag"},
		Inits:  []transport.InitSpec{{Program: "init"}}, Starts: []transport.StartSpec{{}}, Keep: []string{"theta"},
	}
}

// About fills in a manifest's run description from its other fields.
func About(m *transport.Manifest) *transport.Manifest {
	warmup := 0
	for _, s := range m.Warmup {
		warmup += int(s.Draws)
	}
	text, err := json.Marshal(store.Run{
		Model: "arithmetic", Seed: m.Seed, Created: "2026-01-02T03:04:05Z", State: store.Running,
		Settings: store.Settings{Chains: int(m.Chains), Warmup: warmup, Draws: int(m.Draws), Thin: 1, SaveWarmup: m.Save},
		Schema:   store.Schema{SampleStats: true, Sites: []store.Site{{Name: "theta", Shape: []int{Parameters}, DType: store.F64, Kind: store.Latent}}},
	})
	if err != nil {
		panic(err)
	}
	m.About = text
	return m
}

// chain is the 8-byte state of a chain, on which every draw depends.
type chain uint64

func begin(seed uint64, index uint32) chain { return chain(mix(seed ^ uint64(index)<<32)) }

// mix is the finaliser of SplitMix64.
func mix(z uint64) uint64 {
	z += 0x9E3779B97F4A7C15
	z = (z ^ z>>30) * 0xBF58476D1CE4E5B9
	z = (z ^ z>>27) * 0x94D049BB133111EB
	return z ^ z>>31
}

// step moves to the next draw.
func (c *chain) step(size float64) { *c = chain(mix(uint64(*c) ^ math.Float64bits(size))) }

// element returns parameter i of the draw, uniform on [-1, 1).
func (c chain) element(i int) float64 { return float64(int64(mix(uint64(c)+uint64(i)))) / (1 << 63) }

// columns returns a block's columns without data: the statistics, then theta.
func columns() []transport.Column {
	out := []transport.Column{}
	for _, s := range (&store.Schema{SampleStats: true}).StatSites() {
		out = append(out, transport.Column{Name: s.Name, DType: s.DType.Type(), Elements: 1})
	}
	return append(out, transport.Column{Name: "theta", DType: transport.F64, Elements: Parameters})
}

// cursor is a block's position in its pack, as defined in docs/internals/wire.md.
type cursor struct {
	m        *transport.Manifest
	index    uint64
	step     int // index in the warmup schedule; its length during sampling
	first    uint64
	decision uint64
	size     float64 // the current step size
}

func (c *cursor) sampling() bool { return c.step >= len(c.m.Warmup) }

func (c *cursor) draws() uint32 {
	if c.sampling() {
		return c.m.Block
	}
	return c.m.Warmup[c.step].Draws
}

// advance moves to the next block. After a barrier it calls next for the decision.
func (c *cursor) advance(next func(version uint64) (*transport.Decision, error)) error {
	c.index++
	c.first += uint64(c.draws())
	if c.sampling() {
		return nil
	}
	turn := c.step + 1
	if c.m.Warmup[c.step].Barrier {
		d, err := next(c.decision + 1)
		if err != nil {
			return err
		}
		c.decision, c.size, turn = d.Version, d.StepSize, int(d.Next)
	}
	if c.step = turn; c.sampling() {
		c.first = 0
	}
	return nil
}

// content computes the block at the cursor and advances states.
func (c *cursor) content(pack transport.PackID, states []chain) *transport.Content {
	first, chains := c.m.Pack(pack)
	out := &transport.Content{Chain: first, Chains: chains, Warmup: !c.sampling(), First: c.first, Draws: c.draws(), StateVersion: 1}
	keep := c.sampling() || c.m.Save
	if keep {
		out.Columns = columns()
		for i := range out.Columns {
			col := &out.Columns[i]
			col.Data = make([]byte, int(chains)*int(out.Draws)*int(col.Elements)*col.DType.Size())
		}
	}
	row := 0
	for i := range states {
		for range out.Draws {
			states[i].step(c.size)
			if keep {
				put(out.Columns, row, states[i])
			}
			row++
		}
		out.States = append(out.States, transport.EndState{Bytes: binary.LittleEndian.AppendUint64(nil, uint64(states[i]))})
	}
	return out
}

// put writes a draw: theta, with its first element and some of its bits as the statistics.
func put(cols []transport.Column, row int, c chain) {
	binary.LittleEndian.PutUint64(cols[scalar.LogDensity].Data[8*row:], math.Float64bits(c.element(0)))
	if c>>20&255 == 0 {
		cols[scalar.Diverging].Data[row] = 1
	}
	binary.LittleEndian.PutUint32(cols[scalar.Steps].Data[4*row:], uint32(c>>24)&1023)
	theta := cols[scalar.Common].Data[8*Parameters*row:]
	for k := range Parameters {
		binary.LittleEndian.PutUint64(theta[8*k:], math.Float64bits(c.element(k)))
	}
}

// Forged returns block content that is well formed for its position in a run, but that the run would never produce.
func Forged(m *transport.Manifest, pack transport.PackID, index uint64) *transport.Content {
	at := &cursor{m: m, index: index, step: int(min(index, uint64(len(m.Warmup)))), size: 0.5}
	_, chains := m.Pack(pack)
	if at.sampling() {
		at.first = (index - uint64(len(m.Warmup))) * uint64(m.Block)
	}
	return at.content(pack, make([]chain, chains))
}

// report returns a pack's report at a barrier: one number per chain, derived from its state.
func report(c *cursor, states []chain) *transport.Moments {
	m := &transport.Moments{Window: c.m.Warmup[c.step].Window, Round: c.m.Warmup[c.step].Round, Block: c.index, Decision: c.decision}
	m.Content.Inline = fmt.Appendf(nil, "moments of %x", states) // the coordinator must be able to retrieve this
	if c.decision == 0 {                                         // too large for the log, unlike later ones
		m.Content.Inline = append(m.Content.Inline, make([]byte, 16<<10)...)
	}
	m.Content.Size, m.Content.Digest = uint64(len(m.Content.Inline)), transport.DigestOf(m.Content.Inline)
	for _, s := range states {
		m.LogStepSize, m.Acceptance = append(m.LogStepSize, s.element(3)), append(m.Acceptance, 0.8)
	}
	return m
}

// Decider makes decisions from the fake workers' reports: the step size is the mean of the chains' numbers. Turn, if
// not nil, returns the warmup block that follows a given one.
type Decider struct{ Turn func(step int) int }

// Suspect is the chain that a Decider flags at the end of warmup.
const Suspect = 3

// Decide implements shell.Config.Decide.
func (a Decider) Decide(b *shell.Barrier) (*shell.Answer, error) {
	sum, n := 0.0, 0.0
	for _, m := range b.Moments {
		if m == nil { // a straggler
			continue
		}
		for _, x := range m.LogStepSize {
			sum, n = sum+x, n+1
		}
	}
	out := &shell.Answer{StepSize: sum / n, Next: b.Step + 1}
	if a.Turn != nil {
		out.Next = a.Turn(b.Step)
	}
	if out.Next >= len(b.Manifest.Warmup) {
		out.Suspects = []int{Suspect}
	}
	return out, nil
}
