package plan

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/scalar"
	"github.com/drey-sampler/drey/pkg/store"
)

// Plan is a run before its chains exist: the model's bundle and the resolved configuration.
type Plan struct {
	Config Config
	Model  Model
	Engine engine.Engine
	Bundle *model.Bundle
	Run    *model.Reduced // what the chains run: Bundle, or a form that reads fewer rows
	Starts []chain.Start
	Chain  chain.Config
	Batch  int // chains per pack
	Began  time.Time
	Trace  store.Float // seconds spent tracing

	given        settings.Settings      // before defaults were resolved
	reasons      map[string]string      // for the defaults that were chosen, by key in run.json
	arranged     bool                   // arrangeRows changed Run
	hasBlockSums bool                   // what tryBlockSums found
	modes        []bundle.Mode          // what findModes found
	modeSearch   *store.ModeSearch      // what the fit of a transport map found
	modeStarts   []map[string][]float64 // see laplace.Refusal
}

// New traces the model and checks data and configuration against it.
func New(cfg Config, m Model) (*Plan, error) {
	if cfg.Kernel == KernelAuto {
		return chooseKernel(cfg, m)
	}
	p := &Plan{Config: cfg, Model: m, Began: time.Now(), given: cfg.Settings, reasons: map[string]string{}}
	traced := p.Began
	if !cfg.Began.IsZero() {
		p.Began = cfg.Began
	}
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	var err error
	if p.Engine, err = engines.Open(cfg.Engine, cfg.GPUMemory); err != nil {
		return nil, err
	}
	p.Engine = engines.WithThreads(p.Engine, cfg.Threads())
	if p.Config.Seed == nil {
		if p.Config.Seed, err = DrawSeed(); err != nil {
			return nil, err
		}
	}
	values, err := parseStarts(cfg.Init, cfg.Chains)
	if err != nil {
		return nil, &InputError{err}
	}
	var given []string
	if len(values) > 0 {
		given = values.given(0)
	}
	if p.Bundle, err = compileWith(m.Model, cfg, given); err != nil {
		return nil, err
	}
	if err := checkData(p.Bundle, m); err != nil {
		return nil, err
	}
	m.freeText()
	if p.Starts, err = chainStarts(m, p.Bundle, cfg, values); err != nil {
		return nil, &InputError{err}
	}
	if err := p.checkKernel(); err != nil {
		return nil, err
	}
	for _, step := range []func() error{p.chooseReference, p.chooseLikelihood, p.resolveDefaults, p.findModes} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	p.Chain = p.Config.chain(*p.Config.Seed)
	if r := m.Rows; r != nil && r.kept != nil {
		p.Chain.Rows = r.kept
	}
	p.setBatch()
	if p.Chain.InverseMass, err = parseInverseMass(cfg.InverseMassMatrix, &p.Bundle.Manifest, p.Chain.Metric); err != nil {
		return nil, &InputError{err}
	}
	if err := cfg.checkSites(p.Bundle.Manifest.Kept()); err != nil {
		return nil, &InputError{err}
	}
	p.Trace = store.Float(time.Since(traced).Seconds())
	if m.Notice != nil {
		for _, line := range slices.Concat(m.unsummarisedNotes(), m.Unnamed(&p.Bundle.Manifest), p.Bundle.Notes, p.subsampleNotes(), p.fixedParams(), p.unreadRows()) {
			m.Notice(line)
		}
	}
	if p.modeStarts != nil {
		return p.inHeaviestMode(cfg), nil
	}
	return p, nil
}

// SubsampleNotes returns a note for each subsampled plate that the kernel reads in full.
func SubsampleNotes(kernel string, m *model.Manifest) (lines []string) {
	for _, plate := range m.Plates {
		if plate.Rows < plate.Size && settings.TraitsOf(kernel).Likelihood != settings.SubsampledLikelihood {
			lines = append(lines, fmt.Sprintf("plate %q: %s uses all %d elements, not a subsample of %d", plate.Name, kernel, plate.Size, plate.Rows))
		}
	}
	return lines
}

// setBatch sets the pack width, once the engine is known.
func (p *Plan) setBatch() {
	p.Config.devices = engines.Devices(p.Engine)
	p.Batch, p.Chain.Batch = p.Config.batch(p.Engine.Name(), p.Run.Read), 0
	if p.Batch > 1 {
		p.Chain.Batch = p.Batch
	}
}

// compileWith compiles a model whose Init takes the given sites. If it compiles only without them, the error is in
// their names and becomes an InputError.
func compileWith(m *model.Model, cfg Config, given []string) (*model.Bundle, error) {
	options := cfg.ModelOptions(given)
	options.Chains = !cfg.Predictions
	b, err := model.Compile(m, options)
	if err != nil && len(given) > 0 {
		if _, e := model.Compile(m, cfg.ModelOptions(nil)); e == nil {
			err = &InputError{err}
		}
	}
	return b, err
}

// DrawSeed returns a random 32-bit seed, which is short to type and enough to tell runs apart.
func DrawSeed() (*uint64, error) {
	var b [4]byte
	if _, err := rand.Read(b[:]); err != nil {
		return nil, fmt.Errorf("seed: %w", err)
	}
	seed := uint64(binary.LittleEndian.Uint32(b[:]))
	return &seed, nil
}

// uniqueStarts returns one start for each distinct initialisation program.
func (p *Plan) uniqueStarts() []chain.Start {
	var out []chain.Start
	for _, s := range p.Starts {
		if !slices.ContainsFunc(out, func(t chain.Start) bool { return t.Init == s.Init }) {
			out = append(out, s)
		}
	}
	return out
}

// Describe returns the run's description as known before it starts, and the copies of its inputs.
func (p *Plan) Describe() (store.Run, []store.Copy, error) {
	inputs, copies, err := p.Model.copies(p.Config)
	if err != nil {
		return store.Run{}, nil, err
	}
	inputs, copies = p.Model.KeepLikelihood(p.Bundle, inputs, copies)
	if inputs, copies, err = p.keepExpansion(inputs, copies); err != nil {
		return store.Run{}, nil, err
	}
	run, err := p.Outline()
	run.Files = inputs
	return run, copies, err
}

// Outline is Describe for a run that keeps no inputs.
func (p *Plan) Outline() (store.Run, error) {
	schema, err := schemaOf(p.Config, &p.Bundle.Manifest)
	for i := range schema.Sites {
		if site := &schema.Sites[i]; p.Model.NonCentred[site.Name] != "" {
			site.Centred, site.NonCentred = true, p.Model.NonCentred[site.Name]
		}
	}
	return store.Run{
		Language: string(p.Model.Language), Like: p.Config.like,
		Format: store.FormatVersion, Model: p.Model.Name, Program: p.Model.Program, Seed: *p.Config.Seed, Versions: version.Of(p.Engine),
		Digest: p.Bundle.Digest, Settings: p.Config.recorded(p.Engine.Name(), string(p.Model.Precision()), p.Batch),
		Defaults: maps.Clone(p.reasons), Schema: schema, State: store.Running, Created: p.Began.UTC().Format(time.RFC3339), SubsampleOf: p.subsampleOf(),
		Events: p.Model.Events, ReferenceLevels: p.Model.References,
		ColumnNames: store.ByCoords, DroppedRows: (*store.DroppedRows)(p.Model.Dropped), EmptyCells: p.Model.EmptyCells,
		Normalised: p.Config.keepsConstants() && p.Model.DropsConstants(), ModeSearch: p.modeSearch,
	}, err
}

// schemaOf returns the schema of the stored sites, omitting those without elements.
func schemaOf(c Config, m *model.Manifest) (store.Schema, error) {
	s := store.Schema{SampleStats: true}
	for _, own := range c.chain(0).Statistics()[scalar.Common:] {
		s.Stats = append(s.Stats, store.Site{Name: own.Name, Shape: []int{}, DType: store.DType(own.Type.String())})
	}
	for _, site := range m.Kept() {
		if c.keeps(site.Name) {
			s.Sites = append(s.Sites, SiteOf(m, site, KindOf(site.Kind)))
		}
	}
	if len(s.Sites) == 0 {
		return s, &InputError{message.New("no site is left to store: --save and --exclude leave none")}
	}
	return s, nil
}

// SiteOf converts a model's site to the store's description.
func SiteOf(m *model.Manifest, site model.SiteInfo, kind store.Kind) store.Site {
	out := store.Site{Name: site.Name, Shape: site.Shape, Dims: site.Dims, DType: store.DType(site.DType), Kind: kind, Centred: site.Centred, FromOne: site.FromOne}
	for _, dim := range site.Dims {
		if names, ok := m.Coords[dim]; ok {
			if out.Coords == nil {
				out.Coords = map[string][]string{}
			}
			out.Coords[dim] = names
		}
	}
	return out
}

// KindOf returns the store's kind for a site that is not observed.
func KindOf(k model.Kind) store.Kind {
	switch k {
	case model.Latent:
		return store.Latent
	case model.Auxiliary:
		return store.Auxiliary
	case model.Discrete:
		return store.Discrete
	}
	return store.Deterministic
}
