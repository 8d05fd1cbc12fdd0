package worker

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/transport"
)

// batch returns draws of a chain whose values encode their positions.
func batch(index int, first, n int64) *chain.Batch {
	b := &chain.Batch{Chain: index, First: first, Len: int(n), Stats: make([][]byte, scalar.Common), Values: make([][]byte, 1)}
	for k := first; k < first+n; k++ {
		x := float64(1000*index) + float64(k)
		for i, s := range scalar.Statistics[:scalar.Common] {
			bits := binary.LittleEndian.AppendUint64(nil, math.Float64bits(x+float64(i)/10))
			b.Stats[i] = append(b.Stats[i], bits[8-s.Type.Size():]...)
		}
		for e := range 2 {
			b.Values[0] = binary.LittleEndian.AppendUint64(b.Values[0], math.Float64bits(x+float64(e)/2))
		}
	}
	return b
}

// TestCollector checks that draws delivered in pieces, sequentially or interleaved by chain, are stored like draws
// delivered at once.
func TestCollector(t *testing.T) {
	columns := columnsOf(scalar.Statistics[:scalar.Common], []model.SiteInfo{{Name: "x", DType: "f64", Shape: []int{2}}})
	fresh := func() *collector {
		return newCollector(&transport.Content{Chain: 4, Chains: 3, First: 50, Draws: 20}, columns)
	}
	whole := fresh()
	for i := range 3 {
		if err := whole.Append(batch(4+i, 50, 20)); err != nil {
			t.Fatal(err)
		}
	}
	random := rand.New(rand.NewPCG(1, 1))
	pieces := fresh()
	next := [3]int64{50, 50, 50}
	for !pieces.complete() {
		i := random.IntN(3)
		n := min(1+random.Int64N(6), 70-next[i])
		if err := pieces.Append(batch(4+i, next[i], n)); err != nil {
			t.Fatal(err)
		}
		next[i] += n
	}
	for i, c := range pieces.Columns {
		if !bytes.Equal(c.Data, whole.Columns[i].Data) {
			t.Errorf("column %s differs", c.Name)
		}
	}
	x := whole.Columns[scalar.Common].Data
	if got := math.Float64frombits(binary.LittleEndian.Uint64(x[8*(2*(1*20+7)+1):])); got != 5057.5 {
		t.Errorf("element 1 of draw 7 of chain 5 is %v", got)
	}
	for name, b := range map[string]*chain.Batch{
		"another chain": batch(7, 50, 1), "a gap": batch(4, 51, 1), "too many": batch(4, 50, 21), "warmup": {Chain: 4, Warmup: true, First: 50},
	} {
		if fresh().Append(b) == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

// TestCollectorNaN checks that NaNs in draws and statistics have the same bit pattern on every machine.
func TestCollectorNaN(t *testing.T) {
	odd := math.Float64frombits(0xFFF0000000000123)
	s := newCollector(&transport.Content{Chains: 1, Draws: 9}, columnsOf(scalar.Statistics[:scalar.Common], []model.SiteInfo{{Name: "x", DType: "f64", Shape: []int{2}}}))
	b := batch(0, 0, 9)
	binary.LittleEndian.PutUint64(b.Stats[scalar.Energy][8*7:], math.Float64bits(odd))
	binary.LittleEndian.PutUint64(b.Values[0][8*3:], math.Float64bits(odd))
	if err := s.Append(b); err != nil {
		t.Fatal(err)
	}
	energy, x := s.Columns[scalar.Energy].Data[8*7:], s.Columns[scalar.Common].Data[8*3:]
	for name, at := range map[string][]byte{"energy": energy, "x": x} {
		if bits := binary.LittleEndian.Uint64(at); bits != 0x7FF8000000000000 {
			t.Errorf("%s has the bits %x", name, bits)
		}
	}
}
