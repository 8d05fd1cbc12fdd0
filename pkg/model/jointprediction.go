package model

// This file predicts new rows jointly with the training rows that they depend on.

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// together predicts new rows that depend on the training rows, such as the next steps of a series or correlated
// locations. It appends the new rows to the training rows, predicts for all, and drops the results for the training
// rows.
type together struct {
	m        *Model // bound to the new rows
	rows     *rowwise
	before   int    // how many training rows precede the new ones
	model    *Model // bound to the combined rows
	parts    []part // of its columns
	inferred []SiteInfo
}

// part describes how a combined column is assembled.
type part struct {
	is, was  int // column indices in the new and the training data; -1 for none
	along    bool
	lead     int // elements of the training column that precede the new ones
	inferred int // the latent site with the training column's imputed values; -1 for none
	length   int
}

// together returns nil if the new rows can be predicted on their own.
func (m *Model) together(rows *rowwise, before int, drawn map[string]SiteInfo) (*together, error) {
	if m.order.Joined || rows.varies == nil {
		return nil, nil
	}
	t := &together{m: m, rows: rows, before: before}
	task := m.task(Task{})
	task.Columns, task.Below, task.Groups, task.Statics = nil, nil, map[string][]string{}, t.statics()
	task.Order = dataset.Succession{Known: m.order.Known, Joined: true}
	for name, names := range m.data.Groups {
		if !strings.HasSuffix(name, dataset.MissingRow("")) {
			task.Groups[name] = names
		}
	}
	filled, parts := false, map[string]part{}
	add := func(name string, p part, info ColumnInfo, below int) {
		if m.data.Field(name).Kind == dataset.Partial {
			missing := t.missing(p, info.Shape, name)
			filled = filled || p.is < 0 || len(missing) != len(m.data.Groups[dataset.MissingRow(name)])
			if len(missing) > 0 {
				task.Groups[dataset.MissingRow(name)] = missing
			}
		}
		parts[name], task.Columns, task.Below = p, append(task.Columns, info), append(task.Below, below)
	}
	for was, c := range m.before.Columns {
		is := slices.IndexFunc(m.Columns, func(other Column) bool { return other.Name == c.Name })
		if is >= 0 {
			p, info := t.part(is, was, drawn)
			add(c.Name, p, info, max(c.Below(), m.Columns[is].Below()))
		} else if m.data.Field(c.Name).Kind == dataset.Partial && rows.varies[c.Name] { // its known training values still apply
			p, info := t.part(is, was, drawn)
			add(c.Name, p, info, 0)
		}
	}
	for is, c := range m.Columns { // optional columns absent from the training data
		if _, ok := parts[c.Name]; !ok && (before == 0 || len(c.Shape) == 0) {
			add(c.Name, part{is: is, was: -1, inferred: -1}, bundle.ColumnInfos(m.Columns[is : is+1])[0], c.Below())
		}
	}
	if before == 0 && !filled {
		return nil, nil
	}
	var err error
	if t.model, err = m.outline(task); err != nil {
		return nil, err
	}
	for _, c := range t.model.Columns {
		t.parts = append(t.parts, parts[c.Name])
	}
	return t, nil
}

// ahead returns how many training rows must precede the new ones, whether the model has a dependence between rows, and
// a warning if the alignment is doubtful.
func (m *Model) ahead(rows *rowwise, newRows bool) (before int, goesOn bool, doubt string) {
	run := &compiler{m: m.before}
	if m.order.Known == 0 || m.order.Joined || run.lay(false) != nil {
		return 0, false, ""
	}
	placed := false
	for _, s := range run.found.Sites {
		if s.Kind.Random() && !s.imputed && rows.isSeries(s) {
			goesOn, placed = true, placed || dist.Placed(s.Dist)
		}
		goesOn = goesOn || s.feeds() && rows.any(rows.run[s.Name])
	}
	switch {
	case placed && m.order.Lost:
		return m.order.Known, true, ""
	case placed:
		return m.order.First, true, ""
	case goesOn:
		return m.order.First, true, m.order.Doubt
	}
	for _, p := range run.found.Plates {
		if p.steps && (p.Size == m.order.Known || p.Size == m.order.Known-1) { // differencing loses one row
			return m.order.Scans, true, m.order.Doubt
		}
	}
	if mixes, inOrder := rows.mixes(run.found); !newRows || !mixes {
		return 0, false, ""
	} else if !inOrder && m.order.Lost {
		return m.order.Known, true, ""
	}
	return m.order.First, true, m.order.Doubt
}

// part describes the combination of training column was with new column is, which is -1 if absent.
func (t *together) part(is, was int, drawn map[string]SiteInfo) (part, ColumnInfo) {
	m := t.m
	c := m.before.Columns[was]
	p := part{is: is, was: was, along: t.rows.varies[c.Name], inferred: -1}
	info := bundle.ColumnInfos(m.before.Columns[was : was+1])[0]
	info.Shape = slices.Clone(info.Shape)
	if is >= 0 {
		info.Shape = slices.Clone(m.Columns[is].Shape)
		if m.Columns[is].DType != c.DType { // one of them was rounded
			info.DType = tensor.F64.String()
		}
	}
	if !p.along {
		return p, info
	}
	if t.before > 0 {
		p.lead = max(0, c.Shape[0]-m.order.Known+t.before)
	}
	if is < 0 {
		info.Shape[0] = t.newRows()
	}
	info.Shape[0] += p.lead
	p.length = info.Shape[0]
	if names := m.before.data.Groups[dataset.MissingRow(c.Name)]; len(names) > 0 {
		for _, site := range slices.Sorted(maps.Keys(drawn)) {
			if s := drawn[site]; len(s.Dims) == 1 && s.Dims[0] == dataset.MissingRow(c.Name) && s.Shape[0] == len(names) {
				s.Kind, s.DType = Latent, m.Float.String()
				p.inferred, t.inferred = len(t.inferred), append(t.inferred, s)
				break
			}
		}
	}
	return p, info
}

// missing returns the elements of a column that are missing in both the training and the new rows.
func (t *together) missing(p part, shape []int, name string) []string {
	m := t.m
	now, was := map[string]bool{}, map[string]bool{}
	for _, at := range m.data.Groups[dataset.MissingRow(name)] {
		now[at] = true
	}
	known := 0 // rows
	if p.was >= 0 && p.along {
		known = m.before.Columns[p.was].Shape[0]
		for _, at := range m.before.data.Groups[dataset.MissingRow(name)] {
			was[at] = p.inferred < 0
		}
	}
	var out []string
	for i := range tensor.NumElements(shape) {
		row, rest := i, ""
		at := strconv.Itoa(i)
		if len(shape) > 1 {
			at = strings.Trim(dataset.ElementName("", shape, i), "[]")
			first, others, _ := strings.Cut(at, ",")
			row, _ = strconv.Atoi(first)
			rest = "," + others
		}
		if (row < p.lead || p.is < 0 || now[strconv.Itoa(row-p.lead)+rest]) && (row >= known || was[at]) {
			out = append(out, at)
		}
	}
	return out
}

// newRows returns the number of new rows.
func (t *together) newRows() int {
	for _, c := range t.m.Columns {
		if t.rows.varies[c.Name] {
			return c.Shape[0]
		}
	}
	return 0
}

// statics returns the int fields for the combined rows, adjusting those that count rows.
func (t *together) statics() map[string]int {
	m := t.m
	out := map[string]int{}
	for name, n := range m.Statics {
		if out[name] = n; t.before > 0 && t.rows.varies[name] {
			out[name] += max(0, m.before.Statics[name]-m.order.Known+t.before)
		}
	}
	return out
}

// column assembles a combined column.
func (t *together) column(p part, dtype tensor.DType, now, before, inferred []tensor.Value) tensor.Value {
	if !p.along || p.was < 0 {
		return now[p.is]
	}
	old := before[p.was].Convert(dtype)
	none := func(rows int) tensor.Value {
		return tensor.In(old, tensor.Full(math.NaN(), append([]int{rows}, old.Shape()[1:]...)...))
	}
	v := none(p.length - p.lead)
	if p.is >= 0 {
		v = now[p.is].Convert(dtype)
	}
	if t.m.data.Field(t.m.before.Columns[p.was].Name).Kind != dataset.Partial {
		return join(old.Slice(0, 0, p.lead), v)
	}
	if p.inferred >= 0 {
		old = imputedDist{column: old}.in(inferred[p.inferred])
	}
	n, all := old.Dim(0), join(none(p.lead), v)
	return tensor.Select(all.IsNaN(), join(old.Slice(0, 0, min(n, p.length)), none(max(0, p.length-n))), all)
}

// join is tensor.Concat along the first axis, but allows either part to be empty.
func join(first, second tensor.Value) tensor.Value {
	switch {
	case first.Dim(0) == 0:
		return second
	case second.Dim(0) == 0:
		return first
	}
	return tensor.Concat(0, first, second)
}

// predictions derives the bundle for the new rows from that for the combined rows.
func (t *together) predictions(drawn map[string]SiteInfo, newRows bool) (_ *Bundle, err error) {
	all, err := CompilePredictions(t.model, drawn, newRows)
	if err != nil {
		return nil, err
	}
	m := t.m
	defer m.recovered(&err)
	f := all.Predictive
	trail := m.beforeParams()
	latent := len(f.In) - len(t.model.Columns) - len(keyParams())
	if all.TakesRun() {
		latent -= len(trail)
	}
	var in []tensor.Param
	for _, s := range t.inferred {
		in = append(in, tensor.Param{Name: s.Name, DType: m.Float, Shape: s.Shape})
	}
	in = slices.Concat(in, f.In[:latent], keyParams(), m.dataParams(), trail)
	kept := t.kept(f)
	out, err := tensor.Trace(f.Name, m.Float, in, func(args []tensor.Value) []tensor.Value {
		inferred, args := args[:len(t.inferred)], args[len(t.inferred):]
		call, args := slices.Clone(args[:latent+len(keyParams())]), args[latent+len(keyParams()):]
		now, before := args[:len(m.Columns)], args[len(m.Columns):]
		for i, p := range t.parts {
			call = append(call, t.column(p, t.model.Columns[i].DType, now, before, inferred))
		}
		if all.TakesRun() {
			call = append(call, before...)
		}
		results := f.ApplyWith(nil, call...)
		for i, cuts := range kept {
			for axis, n := range cuts {
				results[i] = results[i].Slice(axis, results[i].Dim(axis)-n, results[i].Dim(axis))
			}
		}
		return results
	})
	if err != nil {
		return nil, m.named(err)
	}
	for i := range out.Out {
		out.Out[i].Name = f.Out[i].Name
	}
	return &Bundle{Manifest: t.described(all), Predictive: out, Notes: all.Notes}, nil
}

// kept returns, for each row axis of each result, the number of trailing elements that belong to the new rows.
func (t *together) kept(f *tensor.Func) []map[int]int {
	out := make([]map[int]int, len(f.Out))
	for i, r := range f.Out {
		out[i] = map[int]int{}
		run, ok := t.rows.run[r.Name]
		for axis, n := range r.Shape {
			if ok && t.before > 0 && axis < len(run.Shape) && t.rows.has(run, axis) {
				out[i][axis] = min(n, n-run.Shape[axis]+t.m.order.Known-t.before)
			}
		}
	}
	return out
}

// described restricts the combined manifest to the new rows. The imputed sites of the training rows come first, because
// they are inputs.
func (t *together) described(all *Bundle) Manifest {
	out := all.Manifest
	out.Columns, out.Statics, out.Coords = bundle.ColumnInfos(t.m.Columns), t.m.Statics, maps.Clone(out.Coords)
	out.Sites = slices.Clone(t.inferred)
	for _, s := range all.Manifest.Sites {
		if !slices.ContainsFunc(t.inferred, func(of SiteInfo) bool { return of.Name == s.Name }) {
			out.Sites = append(out.Sites, s)
		}
	}
	for i, kept := range t.kept(all.Predictive) {
		for axis, n := range kept {
			dim := t.rows.run[all.Predictive.Out[i].Name].Dims[axis]
			if names := out.Coords[dim]; len(names) > n {
				out.Coords[dim] = names[len(names)-n:]
			}
		}
	}
	return out
}
