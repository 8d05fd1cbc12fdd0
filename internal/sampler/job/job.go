package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Job is everything needed to create the chains of a run.
type Job struct {
	// Bundle holds the programs that chains run: LogDensity, Constrain and SiteLogDensity. Its Init is that of
	// Starts[0].
	Bundle  *bundle.Bundle
	Columns []dataset.Column
	// Precision is the run's precision: the bundle's float type, or mixed if that is f64. "" means the bundle's.
	Precision bundle.Precision
	Config    chain.Config  // Batch is not transmitted: each worker chooses its own
	Starts    []chain.Start // one for all chains, or one per chain
	// Sources names the model's source files, for messages about its loops. It is empty if the model has none.
	Sources []string
	// Files are copies of the run's inputs, for its directory. Chains do not need them, and Get omits them.
	Files []File
	// Folder is a shared directory for rows that do not fit in memory. If it is "", they are stored as cluster objects.
	Folder string

	releaseRows func() error // nil unless Get has opened Config.Rows
}

// File is a file in a run's directory.
type File struct {
	Name  string
	Write func(io.Writer) error
}

// Size limits for reading, in bytes.
const (
	maxProgram = 256 << 20
	maxColumn  = transport.MaxObject
)

// initName names the first initialisation program; further ones get a numeric suffix. Its parameters are the seed, the
// chain and the attempt (initLead in all), then the given values and the data.
const (
	initName = "init"
	initLead = 3
)

// Put stores the job's program, data and files, and fills in the manifest fields that describe the job. That is all of
// them except the division into packs and blocks, the stop rule, and who may run it.
func (j *Job) Put(ctx context.Context, inputs transport.Objects, m *transport.Manifest) error {
	m.Inits, m.Starts = nil, nil
	inits := j.Inits()
	for _, s := range j.Starts {
		k := slices.Index(inits, s.Init)
		if k == len(m.Inits) {
			m.Inits = append(m.Inits, initSpec(k, s))
		}
		m.Starts = append(m.Starts, transport.StartSpec{Init: uint32(k), Given: s.Given})
	}
	var bundles []transport.Object
	folder := j.Folder
	if folder != "" {
		folder = filepath.Join(folder, rowsSubfolder)
	}
	source := sourceOf(j.Config.Rows)
	if t := j.Config.Rows; t != nil && source == nil {
		store := func(data []byte) (transport.Object, error) { return putBundle(ctx, inputs, data) }
		if j.Folder != "" {
			store = func(data []byte) (transport.Object, error) { return writeBundle(folder, data) }
		}
		var err error
		if bundles, err = putRows(ctx, t, store); err != nil {
			return err
		}
	}
	text, err := j.encode(outOfCore{tableOf(j.Config.Rows), folderOf(folder, bundles), source}, m.Inits, inits)
	if err != nil {
		return err
	}
	if m.Program, err = put(ctx, inputs, text); err != nil {
		return err
	}
	m.Columns = nil
	for _, c := range j.Columns {
		o, err := put(ctx, inputs, c.Bytes)
		if err != nil {
			return fmt.Errorf("data %q: %w", c.Name, err)
		}
		m.Columns = append(m.Columns, o)
	}
	if j.Folder == "" {
		m.Columns = append(m.Columns, bundles...)
	}
	m.Files = nil
	for _, f := range j.Files {
		parts, err := transport.PutFile(ctx, inputs, f.Name, f.Write)
		if err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
		m.Files = append(m.Files, parts...)
	}
	j.configure(m)
	return nil
}

// Inits returns the distinct initialisation programs.
func (j *Job) Inits() (inits []*tensor.Func) {
	for _, s := range j.Starts {
		if !slices.Contains(inits, s.Init) {
			inits = append(inits, s.Init)
		}
	}
	return inits
}

// Describe sets the same manifest fields as Put, but without programs, data or initial values. It is for runs whose
// workers already have the job.
func (j *Job) Describe(m *transport.Manifest) {
	m.Inits, m.Starts = []transport.InitSpec{{Program: initName}}, []transport.StartSpec{{}}
	j.configure(m)
	m.Kernel.InverseMass = nil // it can have D² elements
}

func initSpec(k int, s chain.Start) transport.InitSpec {
	out := transport.InitSpec{Program: initName}
	if k > 0 {
		out.Program = fmt.Sprintf("%s.%d", initName, k)
	}
	for _, p := range s.Init.In[initLead : initLead+len(s.Given)] {
		out.Sites = append(out.Sites, p.Name)
	}
	return out
}

func put(ctx context.Context, o transport.Objects, data []byte) (transport.Object, error) {
	digest, err := o.Put(ctx, data)
	return transport.Object{Digest: digest, Size: uint64(len(data))}, err
}

// configure writes the chains' configuration to a manifest.
func (j *Job) configure(m *transport.Manifest) {
	c := &j.Config
	m.Precision = cmp.Or(string(j.Precision), j.Bundle.Manifest.Float)
	m.Seed, m.Thin, m.Save, m.Keep = c.Seed, uint32(c.Thin), c.SaveWarmup, nil
	m.Pooled, m.Super = c.Pooled, uint32(max(1, c.Superchain))
	m.Kernel = transport.KernelSpec{
		Name: string(c.Kernel), Kernels: c.Kernels,
		TargetAcceptance: c.TargetAccept, Metric: string(c.Metric), StepSize: c.StepSize, InverseMass: c.InverseMass,
	}
	for _, s := range j.Bundle.Manifest.Kept() {
		if c.Keep == nil || c.Keep(s.Name) {
			m.Keep = append(m.Keep, s.Name)
		}
	}
}

// configOf is the inverse of configure.
func configOf(m *transport.Manifest) chain.Config {
	k := &m.Kernel
	keep := map[string]bool{}
	for _, site := range m.Keep {
		keep[site] = true
	}
	var warmup int
	for _, s := range m.Warmup {
		warmup += int(s.Draws)
	}
	return chain.Config{
		Seed: m.Seed, Kernel: chain.Kernel(k.Name), Kernels: k.Kernels, TargetAccept: k.TargetAcceptance, Metric: adapt.MetricKind(k.Metric), StepSize: k.StepSize,
		InverseMass: k.InverseMass, Warmup: warmup, Pooled: m.Pooled, Superchain: int(m.Super), Thin: int(m.Thin), SaveWarmup: m.Save, Keep: func(site string) bool { return keep[site] },
	}
}

// Get fetches a manifest's job. An error of kind Unavailable can be retried; any other describes a problem with the
// manifest or its objects.
func Get(ctx context.Context, inputs transport.Objects, m *transport.Manifest) (*Job, error) {
	text, err := get(ctx, inputs, m.Program, maxProgram)
	if err != nil {
		return nil, fmt.Errorf("the program: %w", err)
	}
	b, inits, err := decodeCached(text, m.Inits)
	if err != nil {
		return nil, fmt.Errorf("the program: %w", err)
	}
	rows, err := outOfCoreIn(text)
	if err != nil {
		return nil, fmt.Errorf("the program: %w", err)
	}
	j := &Job{Bundle: b, Precision: bundle.Precision(m.Precision), Config: configOf(m)}
	j.Sources = sourcesIn(text)
	if float := b.Manifest.Float; m.Precision != float && (j.Precision != bundle.Mixed || float != string(bundle.F64)) {
		return nil, fmt.Errorf("the manifest has precision %q, the program %q", m.Precision, b.Manifest.Float)
	}
	info, table := b.Manifest.Columns, rows.Table
	own := m.Columns[:min(len(info), len(m.Columns))]
	if table == nil {
		own = m.Columns
	}
	if j.Columns, err = columns(ctx, inputs, own, info, table != nil); err != nil {
		return nil, err
	}
	for _, s := range m.Starts {
		j.Starts = append(j.Starts, chain.Start{Init: inits[s.Init], Given: s.Given})
	}
	if err := j.check(); err != nil || table == nil {
		return j, err
	}
	switch {
	case rows.Source != nil:
		j.Config.Rows, j.releaseRows, err = OpenSource(ctx, rows.Source)
		return j, err
	case rows.Folder != nil:
		j.Config.Rows, err = rows.Folder.rows(table)
	default:
		j.Config.Rows, err = getRows(inputs, table, m.Columns[len(own):])
	}
	if err == nil {
		j.releaseRows = shards.CacheOf(j.Config.Rows).Close
	}
	return j, err
}

// Check verifies that a manifest's programs use only drey's own operations, which rules out foreign code, and that its
// data and files exist. An error of kind Unavailable can be retried.
func Check(ctx context.Context, inputs transport.Objects, m *transport.Manifest) error {
	text, err := get(ctx, inputs, m.Program, maxProgram)
	if err == nil && task.KindOf(m) == "" { // the worker of a pure job parses its programs just as strictly
		_, _, err = decodeCached(text, m.Inits)
	}
	if err != nil {
		return fmt.Errorf("the program: %w", err)
	}
	for i, c := range m.Columns {
		if err := transport.There(ctx, inputs, c); err != nil {
			return fmt.Errorf("data column %d: %w", i, err)
		}
	}
	for _, f := range m.Files {
		if err := transport.There(ctx, inputs, f.Object); err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
	}
	return nil
}

func get(ctx context.Context, o transport.Objects, at transport.Object, limit int64) ([]byte, error) {
	if at.Size > uint64(limit) {
		return nil, transport.Errorf(transport.Invalid, "get", "object %s has %d bytes, at most %d are read", at.Digest, at.Size, limit)
	}
	data, err := o.Get(ctx, at.Digest, int64(at.Size))
	if err == nil && uint64(len(data)) != at.Size {
		err = transport.Errorf(transport.Corrupt, "get", "object %s has %d bytes, its manifest says %d", at.Digest, len(data), at.Size)
	}
	return data, err
}

// columns fetches a program's data columns. If there is a table of rows, its columns may be empty here.
func columns(ctx context.Context, inputs transport.Objects, at []transport.Object, info []bundle.ColumnInfo, rows bool) ([]dataset.Column, error) {
	if len(at) != len(info) {
		return nil, fmt.Errorf("%d data columns for a program that takes %d", len(at), len(info))
	}
	var out []dataset.Column
	for i, c := range info {
		dtype := tensor.ParseDType(c.DType)
		size := int64(dtype.Size())
		for _, d := range c.Shape {
			if d < 0 || d > 0 && size > math.MaxInt64/int64(d) {
				size = -1
				break
			}
			size *= int64(d)
		}
		if rows && at[i].Size == 0 && dtype != tensor.Invalid {
			out = append(out, dataset.Column{Name: c.Name, DType: dtype, Shape: c.Shape})
			continue
		}
		if dtype == tensor.Invalid || size < 0 || uint64(size) != at[i].Size {
			return nil, fmt.Errorf("data %q: %d bytes for %s of shape %v", c.Name, at[i].Size, c.DType, c.Shape)
		}
		raw, err := get(ctx, inputs, at[i], maxColumn)
		if err != nil {
			return nil, fmt.Errorf("data %q: %w", c.Name, err)
		}
		out = append(out, dataset.Column{Name: c.Name, DType: dtype, Shape: c.Shape, Bytes: raw})
	}
	return out, nil
}

// check returns an error if the parts of a decoded job are inconsistent.
func (j *Job) check() error {
	b := j.Bundle
	float, dim := tensor.ParseDType(b.Manifest.Float), b.Manifest.Dimension
	if float != tensor.F64 && float != tensor.F32 || dim < 1 {
		return fmt.Errorf("a program of precision %q and %d dimensions", b.Manifest.Float, dim)
	}
	position := tensor.Param{Name: "position", DType: float, Shape: []int{dim}}
	data := make([]tensor.Param, len(j.Columns))
	for i, c := range j.Columns {
		data[i] = c.Param()
	}
	var kept []tensor.Param
	for _, s := range b.Manifest.Kept() {
		kept = append(kept, tensor.Param{Name: s.Name, DType: tensor.ParseDType(s.DType), Shape: s.Shape})
	}
	scalar, gradient := tensor.Param{Name: "log_density", DType: float}, tensor.Param{Name: "gradient", DType: float, Shape: []int{dim}}
	density := append([]tensor.Param{position}, data...)
	for _, plate := range chain.Subsampled(b) {
		density = append(density, tensor.Param{DType: tensor.I32, Shape: []int{plate.Rows}})
	}
	results := []tensor.Param{scalar, gradient}
	if len(b.LogDensity.Out) == 3 { // the log Jacobian of a transport map
		results = append(results, scalar)
	}
	problems := []error{
		checkSignature("log_density", b.LogDensity, density, results),
		checkSignature("constrain", b.Constrain, append([]tensor.Param{position}, data...), kept),
		checkSignature("site_log_density", b.SiteLogDensity, append([]tensor.Param{position}, data...), b.SiteLogDensity.Out),
	}
	lead := []tensor.Param{{Name: "seed", DType: tensor.U64}, {Name: "chain", DType: tensor.U32}, {Name: "attempt", DType: tensor.U32}}
	checked := map[*tensor.Func]bool{}
	for _, s := range j.Starts { // package chain checks the values
		if !checked[s.Init] {
			given := s.Init.In[min(initLead, len(s.Init.In)):]
			given = given[:min(len(s.Given), len(given))]
			problems = append(problems, checkSignature(initName, s.Init, slices.Concat(lead, given, data), []tensor.Param{position}))
			checked[s.Init] = true
		}
	}
	return errors.Join(problems...)
}

// checkSignature returns an error if a program's parameters or results have unexpected types.
func checkSignature(name string, f *tensor.Func, in, out []tensor.Param) error {
	for _, c := range []struct {
		what      string
		got, want []tensor.Param
	}{{"parameter", f.In, in}, {"result", f.Out, out}} {
		same := slices.EqualFunc(c.got, c.want, func(a, b tensor.Param) bool { return a.DType == b.DType && slices.Equal(a.Shape, b.Shape) })
		if !same {
			return fmt.Errorf("program %s: its %ss do not match the types of the manifest's sites and columns", name, c.what)
		}
	}
	return nil
}
