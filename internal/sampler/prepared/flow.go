package prepared

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// fitted is the stored form of a guide that reparameterises a run (NeuTra).
type fitted struct {
	Model  string       `json:"model"`
	Sites  []string     `json:"sites"` // the latent sites that the fit stored
	Fit    settings.Fit `json:"fit"`
	Params []float64    `json:"params"`
}

// ReadTransport reads the guide of the first chain of the fit in dir, for Config.Transport.
func ReadTransport(dir string) (_ plan.Document, err error) {
	if _, missing := os.Stat(dir); dir == plan.Learn && missing != nil {
		return plan.Document{Text: []byte(plan.Learn)}, nil
	}
	r, err := store.Open(dir)
	if err != nil {
		return plan.Document{}, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	run := r.Run()
	switch {
	case !settings.TraitsOf(run.Settings.Kernel).Variational:
		return plan.Document{}, fmt.Errorf("%s is not a fit: drey fit makes one", dir)
	case !svi.Config(run.Settings.Fit).Transports():
		return plan.Document{}, fmt.Errorf("%s has the guide %s, which is not invertible: fit another, such as iaf", dir, run.Settings.Guide)
	case run.Cluster != "":
		return plan.Document{}, fmt.Errorf("%s was fitted on a cluster, which has kept the guide: fit it here", dir)
	case r.Packs() == 0 || r.Blocks(0) == 0:
		return plan.Document{}, fmt.Errorf("%s: the fit has not ended", dir)
	}
	last, err := r.Block(0, r.Blocks(0)-1)
	if err != nil {
		return plan.Document{}, fmt.Errorf("%s: %w", dir, err)
	}
	out := fitted{Model: run.Model, Fit: run.Settings.Fit}
	if out.Params, err = GuideParams(run, last.State); err != nil {
		return plan.Document{}, fmt.Errorf("%s: %w", dir, err)
	}
	for _, s := range run.Schema.Sites {
		if s.Kind == store.Latent || s.Kind == store.Auxiliary {
			out.Sites = append(out.Sites, s.Name)
		}
	}
	text, err := json.Marshal(out)
	if err != nil { // some parameter is not finite
		return plan.Document{}, fmt.Errorf("%s: the fit has failed: drey summary %[1]s says why", dir)
	}
	return plan.Document{Text: text, Source: filepath.Base(dir)}, nil
}

// GuideParams returns svi.State.Fitted of a fit's first chain, given the state of its last block.
func GuideParams(run *store.Run, state []byte) ([]float64, error) {
	m, err := transport.Decode(state)
	end, ok := m.(*transport.Content)
	if err != nil || !ok || len(end.States) == 0 {
		return nil, errors.Join(errors.New("the fit's last state can't be read"), err)
	}
	raw, err := chain.Fitted(end.StateVersion, end.States[0].Bytes)
	if err != nil {
		return nil, err
	}
	float := tensor.F64
	if run.Settings.Precision == string(model.F32) {
		float = tensor.F32
	}
	params := engine.ArrayOf(float, []int{len(raw) / float.Size()}, raw).Float64s()
	for i := range min(run.Settings.Paths, len(params)) { // a failed path's ELBO is −Inf, which JSON cannot represent
		params[i] = max(params[i], -math.MaxFloat32)
	}
	return params, nil
}

// withFlow returns the model in the guide's noise space.
func (b *builder) withFlow() (*model.Reduced, error) {
	if b.Model.Rows != nil {
		return nil, &plan.InputError{Err: message.New("--transport: the rows don't fit in memory: leave it out")}
	}
	var f fitted
	if err := json.Unmarshal(b.Config.Transport.Text, &f); err != nil {
		return nil, &plan.InputError{Err: message.Errorf("--transport: %w", err)}
	}
	m := &b.Bundle.Manifest
	c, err := svi.Config(settings.MigrateFit(f.Fit)).Complete(m, false)
	foreign := func(name string) bool { s := m.Site(name); return s == nil || !s.IsLatent() }
	if err != nil || c.Validate() != nil || !c.Transports() || c.Map(m).Size() != len(f.Params) || slices.ContainsFunc(f.Sites, foreign) {
		return nil, &plan.InputError{Err: message.Errorf("--transport %s: it is a fit of %s with other parameters than the %d that %s has here: fit this model with these data", b.Config.Transport.Source, f.Model, m.Dimension, m.Model)}
	}
	arranged, err := b.inChains()
	if err != nil {
		return nil, err
	}
	run := *arranged
	run.Bundle, err = svi.Transport(run.Bundle, c.Map(m), f.Params)
	return &run, err
}
