package job

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
	"github.com/drey-sampler/drey/pkg/transport"
)

// The header of a program object.
const (
	formatName    = "drey bundle"
	formatVersion = 1
)

// object is the JSON form of a program object: the model's manifest, and its programs as StableHLO text.
type object struct {
	Format   string            `json:"format"`
	Version  int               `json:"version"`
	Manifest bundle.Manifest   `json:"manifest"`
	Programs map[string]string `json:"programs"`
	Sources  []string          `json:"sources,omitempty"` // Job.Sources
	Rows     *rows             `json:"rows,omitempty"`
	outOfCore
}

// rows names the columns of a bundle.Surrogate. It is nil if the bundle has none.
type rows struct {
	Shared  []string `json:"shared,omitempty"`
	Columns []string `json:"columns"`
	Rows    int      `json:"rows"`
}

// surrogatePrograms lists the programs of a surrogate.
func surrogatePrograms(s *bundle.Surrogate) []namedProgram {
	return []namedProgram{
		{"values", &s.Values, false}, {"rows", &s.Sum, false}, {"any_rows", &s.AnyRows, true}, {"expansion", &s.Expansion, true},
		{"estimate", &s.Estimate, true}, {"before", &s.Before, true}, {"whole", &s.Whole, true},
	}
}

// namedProgram is a program of a bundle, with its name in a program object.
type namedProgram struct {
	name     string
	f        **tensor.Func
	optional bool // only some kernels need it
}

// programs lists the programs of a bundle that chains need.
func programs(b *bundle.Bundle) []namedProgram {
	return []namedProgram{
		{"log_density", &b.LogDensity, false}, {"constrain", &b.Constrain, false}, {"site_log_density", &b.SiteLogDensity, false},
		{"guide_start", &b.Guide.Start, true}, {"guide_draw", &b.Guide.Draw, true}, {"guide_gradient", &b.Guide.Gradient, true},
		{"conditionals", &b.Conditionals, true},
		{"guide_bound", &b.Guide.Bound, true}, {"guide_annealed", &b.Guide.Annealed, true},
	}
}

// encode returns the program object for a job's bundle and its initialisation programs.
func (j *Job) encode(table outOfCore, specs []transport.InitSpec, inits []*tensor.Func) ([]byte, error) {
	b := j.Bundle
	o := object{Format: formatName, Version: formatVersion, Manifest: b.Manifest, Programs: map[string]string{}, outOfCore: table}
	o.Sources = j.Sources
	print := func(name string, f *tensor.Func) (err error) {
		if o.Programs[name], err = stablehlo.Print(f); err != nil {
			err = fmt.Errorf("program %s: %w", name, err)
		}
		return err
	}
	for _, p := range programs(b) {
		if p.optional && *p.f == nil {
			continue
		}
		if err := print(p.name, *p.f); err != nil {
			return nil, err
		}
	}
	for i, f := range inits {
		if err := print(specs[i].Program, f); err != nil {
			return nil, err
		}
	}
	if s := b.Surrogate; s != nil {
		o.Rows = &rows{s.Shared, s.Columns, s.Rows}
		for _, p := range surrogatePrograms(s) {
			if *p.f == nil {
				continue
			}
			if err := print(p.name, *p.f); err != nil {
				return nil, err
			}
		}
	}
	return json.Marshal(&o)
}

// decode is the inverse of encode.
func decode(text []byte, specs []transport.InitSpec) (*bundle.Bundle, []*tensor.Func, error) {
	var head struct {
		Format  string `json:"format"`
		Version int    `json:"version"`
	}
	if err := json.Unmarshal(text, &head); err != nil {
		return nil, nil, fmt.Errorf("not a program object: %w", err)
	}
	if head.Format != formatName || head.Version != formatVersion {
		return nil, nil, fmt.Errorf("an object of format %q, version %d; this drey reads %q, version %d: run the same version of drey everywhere", head.Format, head.Version, formatName, formatVersion)
	}
	var o object
	if err := json.Unmarshal(text, &o); err != nil {
		return nil, nil, fmt.Errorf("not a program object: %w", err)
	}
	parse := func(name string) (*tensor.Func, error) {
		text, ok := o.Programs[name]
		if !ok {
			return nil, fmt.Errorf("%s is missing", name)
		}
		f, err := stablehlo.Parse(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		return f, nil
	}
	b := &bundle.Bundle{Manifest: o.Manifest}
	wanted := programs(b)
	if o.Rows != nil {
		b.Surrogate = &bundle.Surrogate{Shared: o.Rows.Shared, Columns: o.Rows.Columns, Rows: o.Rows.Rows}
		wanted = append(wanted, surrogatePrograms(b.Surrogate)...)
	}
	for _, p := range wanted {
		if _, ok := o.Programs[p.name]; !ok && p.optional {
			continue
		}
		var err error
		if *p.f, err = parse(p.name); err != nil {
			return nil, nil, err
		}
	}
	if s := b.Surrogate; s != nil && (s.Expansion == nil) == (s.Whole == nil) && (s.Whole != nil || s.Estimate == nil) {
		return nil, nil, errors.New("want exactly one of the programs expansion and whole, or only estimate")
	}
	var inits []*tensor.Func
	for _, s := range specs {
		f, err := parse(s.Program)
		if err != nil {
			return nil, nil, err
		}
		inits = append(inits, f)
	}
	if len(inits) > 0 {
		b.Init = inits[0]
	}
	b.Digest = b.LogDensity.Digest()
	return b, inits, nil
}

// sourcesIn returns the names of the source files in a program object that decode has accepted.
func sourcesIn(text []byte) []string {
	var o struct {
		Sources []string `json:"sources"`
	}
	_ = json.Unmarshal(text, &o) // decode has read the same text
	return o.Sources
}
