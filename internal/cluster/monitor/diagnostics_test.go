package monitor

import (
	"encoding/binary"
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestFigures checks that a status aggregates each statistic as its table row specifies: the mean or last value per
// chain, and the run's mean for a kernel-specific statistic.
func TestFigures(t *testing.T) {
	const chains, draws = 2, 8
	schema := store.Schema{
		SampleStats: true, Stats: []store.Site{{Name: "expansions", DType: store.I32}, {Name: "accepted", DType: store.Bool}},
		Sites: []store.Site{{Name: "x", DType: store.F64, Kind: store.Latent}},
	}
	f := newDiagnostics(1, chains, chains, &schema)
	f.stats[scalar.Common].Live = scalar.Mean
	b := &store.Block{Chains: chains, Phase: store.Sampling, Draws: draws}
	for i, c := range schema.Columns() { // the numbers of column i are i, i+1, …
		var data []byte
		for row := range chains * draws {
			switch c.DType {
			case store.F64:
				data = binary.LittleEndian.AppendUint64(data, math.Float64bits(float64(i+row)))
			case store.I32:
				data = binary.LittleEndian.AppendUint32(data, uint32(i+row))
			default:
				data = append(data, 0)
			}
		}
		b.Columns = append(b.Columns, data)
	}
	if err := f.observe(b, "w"); err != nil {
		t.Fatal(err)
	}
	var s transport.RunStatus
	f.describe(&s)
	f.describeParameters(&s, finding{parameters: []transport.ParameterStatus{{Name: "x"}}})
	if len(s.Chains) != chains || len(s.Parameters) != 2 {
		t.Fatalf("%d chains, parameters %+v", len(s.Chains), s.Parameters)
	}
	if c := s.Chains[1]; c.StepSize != scalar.StepSize+15 || c.Acceptance != scalar.AcceptanceRate+11.5 || c.Leapfrogs != 8*scalar.Steps+92 {
		t.Errorf("the second chain is %+v", c)
	}
	if p := s.Parameters[1]; p.Name != "stat:expansions" || p.Mean != scalar.Common+7.5 || !math.IsNaN(p.RHat) {
		t.Errorf("the statistic is %+v", p)
	}
	f.chains[0].draws *= 3 // it is ahead
	if f.describe(&s); s.Chains[1].Leapfrogs != 3*(8*scalar.Steps+92) {
		t.Errorf("behind another one the second chain is %+v", s.Chains[1])
	}
}
