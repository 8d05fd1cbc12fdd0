package export

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/format/arviz"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
)

// rawLayout is the JSON that describes a file of WriteRawGroups.
type rawLayout struct {
	Groups map[string]arviz.GroupLayout `json:"groups"`
	Note   string                       `json:"note,omitempty"` // why it isn't known what the sites observed
	// Joined is left to the reader, which also has the draws that were derived from the posterior.
	Joined *joining `json:"joined_chains,omitempty"`
}

// WriteRawGroups writes some of ArviZ's groups for a library that holds them in memory, such as the Python package:
// the elements to a file, and their layout to w as JSON. Only the run's own directory is read, and nothing is computed.
// Groups that the run lacks are left out. Unlike in netCDF and Zarr, names are kept verbatim and data keep their types.
func WriteRawGroups(w io.Writer, run *fitted.Run, names []string, path string) error {
	e := &collector{run: run, verbatim: true}
	var layout rawLayout
	var damage error
	for _, name := range names {
		var err error
		if name == observedData || name == constantData {
			layout.Note, err = e.typedData(name)
		} else {
			err, damage = e.stored(name), run.Draws.Damage()
		}
		if err == nil && name == "posterior" {
			layout.Joined, err = joiningOf(run)
		}
		if err != nil {
			return err
		}
	}
	e.noteRenamed()
	if err := WriteFile(path, func(file io.Writer) (err error) {
		layout.Groups, err = arviz.WriteRaw(file, e.groups)
		return err
	}); err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(w).Encode(layout), damage)
}

// stored collects one group of the draws in the run's directory.
func (e *collector) stored(name string) error {
	base, warmup := strings.CutPrefix(name, warmupPrefix)
	if siteKinds[base] == nil && base != sampleStats {
		known := append(slices.Sorted(maps.Keys(siteKinds)), sampleStats, observedData, constantData)
		return fitted.Invalidf("--groups: there is no group %q: want some of %s", name, strings.Join(known, ", "))
	}
	phase := store.Sampling
	if warmup {
		phase = store.Warmup
	}
	if warmup && !e.run.Info.Settings.SaveWarmup || base == sampleStats && !e.run.Info.Schema.SampleStats {
		return nil
	}
	r, err := e.run.Reader()
	if err != nil {
		return err
	}
	if base == sampleStats {
		return e.addStats(name, r, phase)
	}
	if notice := r.Notice(phase); notice != "" {
		e.run.Notef("Note: %s.", notice)
	}
	return e.add(name, r, store.Selection{Phase: phase})
}

// typedData collects observed_data or constant_data, sorted by name. note says why the observations are not known.
func (e *collector) typedData(name string) (note string, err error) {
	t, err := e.run.Table()
	if err != nil {
		return "", fmt.Errorf("%s: %w", e.run.Name, err)
	}
	if t.Unknown != nil {
		note = t.Unknown.Error()
	}
	g := e.group(name)
	if name == constantData {
		err = e.addTypedColumns(&g, t)
	} else {
		byName := func(a, b loo.Observation) int { return strings.Compare(a.Site.Name, b.Site.Name) }
		for _, o := range slices.SortedFunc(slices.Values(t.Observed), byName) {
			addObserved(&g, o)
		}
	}
	e.groups = append(e.groups, g)
	return note, err
}

// addTypedColumns adds the columns that no site observed, with the types and dimensions that the model gives them.
func (e *collector) addTypedColumns(g *arviz.Group, t *fitted.Table) error {
	program, err := programLabels(e.run.Inputs, t)
	if err != nil {
		return err
	}
	sites, coords := slices.Clone(t.Info.Schema.Sites), map[string][]string{}
	for _, o := range t.Observed {
		sites = append(sites, o.Site)
	}
	for _, site := range sites {
		maps.Copy(coords, site.Coords)
	}
	maps.Copy(coords, program.Coords)
	byName := func(a, b datafile.Column) int { return strings.Compare(a.Name, b.Name) }
	for _, col := range slices.SortedFunc(slices.Values(t.Columns), byName) {
		dtype, ofProgram := program.DTypes[col.Name]
		if !isConstant(&col, t, program) || ofProgram && modeldata.Unnamed(col.Name) {
			continue
		}
		v, err := typedVariable(&col)
		if err != nil {
			return err
		}
		if ofProgram {
			v.ModelDType = store.DType(dtype)
		}
		if v.Dims = program.Dims[col.Name]; v.Dims == nil {
			for _, n := range col.Shape {
				v.Dims = append(v.Dims, onlyDimension(sites, n))
			}
		}
		g.Put(v, 0, store.Site{Coords: coords})
	}
	return nil
}

// typedVariable returns a column as it was given, without dimensions.
func typedVariable(col *datafile.Column) (arviz.Variable, error) {
	a, err := arrayOf(col)
	v := arviz.Variable{Name: col.Name, DType: a.DType, ModelDType: a.DType, Shape: col.Shape}
	if texts, ok := a.Values.([]string); ok {
		v.Texts = texts
	} else {
		v.Write = func(w io.Writer) error { return binary.Write(w, binary.LittleEndian, a.Values) }
	}
	return v, err
}

// onlyDimension returns the name of the sites' dimension of length n, or "" unless there is exactly one.
func onlyDimension(sites []store.Site, n int) string {
	var found []string
	for _, site := range sites {
		for k, dim := range site.Dims {
			if k < len(site.Shape) && site.Shape[k] == n && !slices.Contains(found, dim) {
				found = append(found, dim)
			}
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}
