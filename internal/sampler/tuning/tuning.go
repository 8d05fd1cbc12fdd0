// Package tuning turns the checkpoints of a stored run into the inputs of a new one that needs no warmup.
package tuning

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// maxExpandedDim is the most parameters for which a low-rank metric is written as a dense matrix, if no map can stand for
// it. It is a resource bound: the JSON then has 20 MB.
const maxExpandedDim = 1000

// Tuning is what a run's warmup has adapted. A run takes one mass matrix for all chains, so it has that of the chain with
// the lower median of the step sizes.
type Tuning struct {
	StepSizes   []float64       `json:"step_sizes"`          // by chain
	InverseMass []float64       `json:"inverse_mass"`        // D variances or D² elements, in the coordinates of Map if there is one
	Map         json.RawMessage `json:"map,omitempty"`       // see transportmap.Map.Encode
	Positions   [][]float64     `json:"positions,omitempty"` // by chain, in the coordinates of Map

	// LastValues has the constrained elements of every latent site at the checkpoints, by site and chain. It is nil if
	// the run stores all of these sites, because its draws then say where the chains are.
	LastValues map[string][][]float64 `json:"last_values,omitempty"`
}

// Of returns the tuning of a stored run. packs has the encoded transport.Content after each pack's last block, and
// decision the last one of pooled warmup if the run was made on a cluster.
func Of(p *prepared.Sampler, packs [][]byte, decision []byte) (*Tuning, error) {
	if len(p.Config.Transport.Text) > 0 {
		return nil, errors.New("the chains moved in the coordinates of a guide")
	}
	chains, err := readAdapted(p, packs, decision)
	if err != nil {
		return nil, err
	}
	t := &Tuning{Map: p.Config.Map.Text}
	for _, c := range chains {
		t.StepSizes = append(t.StepSizes, c.StepSize)
		t.Positions = append(t.Positions, c.Position)
	}
	if t.LastValues, err = lastValues(p, t.Positions); err != nil {
		return nil, err
	}
	slices.SortStableFunc(chains, func(a, b chain.Adapted) int { return cmp.Compare(a.StepSize, b.StepSize) })
	median := chains[(len(chains)-1)/2]
	dim := len(median.Position)
	isDiagonal := len(median.Factor) == dim
	canMap := !p.UsesMap && !p.UsesGibbs() && (p.Form == plan.InChains || p.Form == plan.SharedRows)
	switch {
	case p.SampledModes != nil: // the last element of a position is its mode
		t.InverseMass = slices.Repeat([]float64{1}, dim-1)
	case isDiagonal && len(median.Directions) == 0:
		t.InverseMass = vec.Each(median.Factor, vec.Square)
	case isDiagonal && canMap:
		err = t.setLinearMap(p.Run, median)
	case isDiagonal && dim > maxExpandedDim:
		err = fmt.Errorf("the low-rank mass matrix of %d parameters is too large to write out", dim)
	default:
		t.InverseMass = denseInverseMass(median)
	}
	if len(t.Map) == 0 {
		t.Positions = nil
	}
	return t, err
}

// lastValues returns Tuning.LastValues for positions in the coordinates of Run.
func lastValues(p *prepared.Sampler, positions [][]float64) (map[string][][]float64, error) {
	b := p.Run.Bundle
	isUnstored := func(s bundle.SiteInfo) bool { return s.IsLatent() && !p.Config.Keeps(s.Name) }
	if !slices.ContainsFunc(b.Manifest.Sites, isUnstored) {
		return nil, nil
	}
	constrain, err := compiled.NewEvaluator(p.Engines.Main, b.Constrain, p.Run.Columns...)
	if err != nil {
		return nil, err
	}
	defer constrain.Close()
	values := map[string][][]float64{}
	for _, x := range positions {
		results, err := constrain.At(x)
		if err != nil {
			return nil, err
		}
		for i, out := range b.Constrain.Out {
			if b.Manifest.Site(out.Name).IsLatent() {
				values[out.Name] = append(values[out.Name], results[i].Float64s())
			}
		}
	}
	return values, nil
}

// readAdapted reads the checkpoints of all chains.
func readAdapted(p *prepared.Sampler, packs [][]byte, decision []byte) (chains []chain.Adapted, err error) {
	reader, err := chain.NewCheckpointReader(p.Run.Bundle, p.Chain)
	if err != nil {
		return nil, err
	}
	var last *adapt.Decision
	if len(decision) > 0 {
		if last, err = adapt.ParseDecision(decision); err != nil {
			return nil, err
		}
	}
	for pack, encoded := range packs {
		message, err := transport.Decode(encoded)
		end, ok := message.(*transport.Content)
		if !ok || err != nil {
			return nil, errors.Join(fmt.Errorf("pack %d has no checkpoint", pack), err)
		}
		for _, state := range end.States {
			c, err := reader.Adapted(len(chains), end.StateVersion, state.Bytes, last)
			if err != nil {
				return nil, err
			}
			chains = append(chains, c)
		}
	}
	if len(chains) != p.Config.Chains {
		return nil, fmt.Errorf("%d of %d chains have a checkpoint", len(chains), p.Config.Chains)
	}
	return chains, nil
}

// stretched returns x multiplied by 1 + stretches[k] along each of the orthonormal directions.
func stretched(x []float64, directions [][]float64, stretches []float64) []float64 {
	out := slices.Clone(x)
	for k, u := range directions {
		vec.AddScaled(out, stretches[k]*vec.Dot(u, x), u)
	}
	return out
}

// denseInverseMass returns the D² elements of a chain's inverse mass matrix.
func denseInverseMass(a chain.Adapted) (out []float64) {
	dim := len(a.Position)
	rows := make([][]float64, dim)
	for i := range rows {
		row := make([]float64, dim)
		if len(a.Factor) == dim {
			row[i] = a.Factor[i]
		} else {
			copy(row, a.Factor[i*dim:])
		}
		rows[i] = stretched(row, a.Directions, a.Stretches)
	}
	for _, x := range rows {
		for _, y := range rows {
			out = append(out, vec.Dot(x, y))
		}
	}
	return out
}

// setLinearMap replaces a low-rank-plus-diagonal metric F·Fᵀ, which no run takes as an input, by the map q → F·q and the
// identity. The trajectories are the same (Neal 2011, "MCMC using Hamiltonian dynamics", section 4.1).
func (t *Tuning) setLinearMap(run *model.Reduced, a chain.Adapted) error {
	inverseScales := vec.Each(a.Factor, func(s float64) float64 { return 1 / s })
	inverseStretches := vec.Each(a.Stretches, func(s float64) float64 { return 1/(1+s) - 1 })
	for i, x := range t.Positions {
		t.Positions[i] = stretched(vec.Multiply(x, inverseScales), a.Directions, inverseStretches)
	}
	t.InverseMass = slices.Repeat([]float64{1}, len(a.Factor))
	columns := []model.Column{
		model.ColumnOf(transportmap.ColumnPrefix+"scales", vec.Vector(a.Factor)),
		model.ColumnOf(transportmap.ColumnPrefix+"directions", vec.Matrix(a.Directions)),
		model.ColumnOf(transportmap.ColumnPrefix+transportmap.StartsColumn, vec.Matrix(t.Positions)),
	}
	forward := func(env bundle.Env, args []tensor.Value) []tensor.Value {
		position := transportmap.TraceStretch(env, a.Stretches, args[0]).Mul(transportmap.Column(env, "scales"))
		return []tensor.Value{position, tensor.In(position, 0.0)}
	}
	pullback := func(env bundle.Env, args []tensor.Value) []tensor.Value {
		scaled := args[1].Mul(transportmap.Column(env, "scales"))
		return []tensor.Value{transportmap.TraceStretch(env, a.Stretches, scaled)}
	}
	m, err := transportmap.New(run, columns, forward, pullback)
	if err != nil {
		return err
	}
	t.Map, err = m.Encode()
	return err
}
