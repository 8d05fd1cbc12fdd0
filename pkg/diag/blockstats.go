package diag

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/format/fields"
)

// BlockMoments summarises a block of draws for a Stream: the mean and sum of squared deviations per chain and
// parameter, and each chain's energy moments and divergence count. Its size per chain is O(parameters), whatever the
// number of draws.
type BlockMoments struct {
	First      int // global index of the first chain; the rest are consecutive
	Parameters int
	Chains     []ChainMoments
}

// ChainMoments is a chain's part of BlockMoments. The zero value has no draws.
type ChainMoments struct {
	Draws       int
	Mean, M2    []float64 // of each parameter
	Energy      Energies
	Divergences int
}

// Energies holds the moments of a chain's energies and of their successive differences.
type Energies struct {
	Count, Mean, M2 float64
	First, Last     float64
	Steps           float64 // sum of squared differences of successive energies
}

// NewBlockMoments returns a block without draws.
func NewBlockMoments(first, chains, parameters int) *BlockMoments {
	b := &BlockMoments{First: first, Parameters: parameters, Chains: make([]ChainMoments, chains)}
	memory := make([]float64, 2*chains*parameters)
	for c := range b.Chains {
		m := memory[2*c*parameters:]
		b.Chains[c].Mean, b.Chains[c].M2 = m[:parameters:parameters], m[parameters:2*parameters:2*parameters]
	}
	return b
}

// Set records the moments of one chain, indexed within the block. values is [parameter][draw], energies is [draw], and
// divergences counts the divergent transitions. Set retains no slice and does not allocate. It panics if the lengths
// disagree.
func (b *BlockMoments) Set(chain int, values [][]float64, energies []float64, divergences int) {
	c := &b.Chains[chain]
	if len(values) != b.Parameters {
		panic(fmt.Sprintf("diag: values of %d parameters of %d", len(values), b.Parameters))
	}
	c.Draws, c.Divergences = len(energies), divergences
	for i, x := range values {
		if len(x) != c.Draws {
			panic(fmt.Sprintf("diag: %d values of a parameter in %d draws", len(x), c.Draws))
		}
		m := momentsOf(x)
		c.Mean[i], c.M2[i] = m.mean, m.m2
	}
	c.Energy = energiesOf(energies)
}

// energiesOf returns the moments of energies and of their successive differences, without fused multiply-add.
func energiesOf(x []float64) Energies {
	if len(x) == 0 {
		return Energies{}
	}
	m := momentsOf(x)
	e := Energies{Count: m.count, Mean: m.mean, M2: m.m2, First: x[0], Last: x[len(x)-1]}
	for i := range x[1:] {
		step := x[i+1] - x[i]
		e.Steps += float64(step * step)
	}
	return e
}

// momentsOf returns the moments of x by the two-pass algorithm: Chan, Golub & LeVeque (1983), equation 1.3. The first
// pass is shifted by x[0], so that a constant has an exact mean and zero deviations.
func momentsOf(x []float64) moments {
	if len(x) == 0 {
		return moments{}
	}
	m := moments{count: float64(len(x))}
	for _, v := range x {
		m.mean += v - x[0]
	}
	m.mean = x[0] + m.mean/m.count
	for _, v := range x {
		m.m2 += float64((v - m.mean) * (v - m.mean))
	}
	return m
}

// merge adds the energies that follow.
func (e *Energies) merge(next Energies) {
	if next.Count == 0 {
		return
	}
	if e.Count == 0 {
		*e = next
		return
	}
	step := next.First - e.Last
	e.Steps += next.Steps + float64(step*step)
	e.Last = next.Last
	m := mergeMoments(moments{e.Count, e.Mean, e.M2}, moments{next.Count, next.Mean, next.M2})
	e.Count, e.Mean, e.M2 = m.count, m.mean, m.m2
}

// ebfmi computes EBFMI from the moments.
func (e *Energies) ebfmi() float64 {
	if e.Count < 2 {
		return math.NaN()
	}
	return e.Steps / e.M2
}

// moments holds the count, mean and sum of squared deviations of a sample.
type moments struct{ count, mean, m2 float64 }

// mergeMoments returns the moments of the pooled sample: Chan, Golub & LeVeque (1983), equations 1.5a and 1.5b. The
// conversions prevent fused multiply-add.
func mergeMoments(a, b moments) moments {
	if a.count == 0 {
		return b
	}
	if b.count == 0 {
		return a
	}
	n := a.count + b.count
	delta, share := b.mean-a.mean, b.count/n
	return moments{n, a.mean + float64(delta*share), a.m2 + b.m2 + float64(float64(delta*delta)*float64(a.count*share))}
}

// blockVersion is the version of the MarshalBinary format.
const blockVersion = 1

// MarshalBinary encodes the block in little-endian order. The header is version, First, chain count and Parameters (u32
// each). Each chain follows as Draws and Divergences (u32), then the fields of Energy in order, Mean and M2 (f64).
func (b *BlockMoments) MarshalBinary() ([]byte, error) {
	c := fields.Writer(make([]byte, 0, 16+len(b.Chains)*(56+16*b.Parameters)))
	version, chains := blockVersion, len(b.Chains)
	for _, n := range []*int{&version, &b.First, &chains, &b.Parameters} {
		c.Int(n)
	}
	b.code(c)
	return c.Out, nil
}

// UnmarshalBinary decodes the output of MarshalBinary. It fails if the data are corrupt or have another version.
func (b *BlockMoments) UnmarshalBinary(data []byte) error {
	c := fields.Reader(data)
	var version, first, chains, parameters int
	for _, n := range []*int{&version, &first, &chains, &parameters} {
		c.Int(n)
	}
	if c.Err != nil {
		return c.End("diag: the statistics of a block")
	}
	if version != blockVersion {
		return fmt.Errorf("diag: statistics of a block have version %d, this program reads %d", version, blockVersion)
	}
	if float64(chains)*(56+float64(16*float64(parameters))) != float64(len(c.In)) {
		return fmt.Errorf("diag: statistics of a block of %d chains and %d parameters have %d bytes: they are damaged", chains, parameters, len(data))
	}
	*b = *NewBlockMoments(first, chains, parameters)
	b.code(c)
	return c.End("diag: the statistics of a block")
}

func (b *BlockMoments) code(c *fields.Coder) {
	for i := range b.Chains {
		x := &b.Chains[i]
		c.Int(&x.Draws)
		c.Int(&x.Divergences)
		e := &x.Energy
		for _, number := range []*float64{&e.Count, &e.Mean, &e.M2, &e.First, &e.Last, &e.Steps} {
			c.F64(number)
		}
		for _, numbers := range [][]float64{x.Mean, x.M2} {
			for k := range numbers {
				c.F64(&numbers[k])
			}
		}
	}
}
