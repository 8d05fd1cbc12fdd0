package model

import (
	"maps"
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
)

// rowwise distinguishes the site dimensions that run over rows from those that merely have the same length, such as
// months in one year of monthly sales.
type rowwise struct {
	run, other map[string]SiteInfo // the fitted sites, and the same with a different row count (nil if impossible)
	lengths    map[int]bool        // lengths of the training columns that were replaced
	varies     map[string]bool     // the training columns and statics that follow the row count
	grouped    func(dim string) bool
}

// has reports whether dimension i of a site, counting Scan axes, depends on the number of rows.
func (r *rowwise) has(s SiteInfo, i int) bool {
	run, other := r.run[s.Name], r.other[s.Name]
	if i < len(run.Shape) && len(run.Shape) == len(other.Shape) {
		return run.Shape[i] != other.Shape[i]
	}
	return r.lengths[s.Shape[i]] && !r.grouped(dimOf(s, i))
}

// dimOf returns the name of a dimension, "" where a stored run has none.
func dimOf(s SiteInfo, i int) string {
	if i < len(s.Dims) {
		return s.Dims[i]
	}
	return ""
}

// any reports whether any dimension of a site depends on the number of rows.
func (r *rowwise) any(s SiteInfo) bool {
	for i := range s.Shape {
		if r.has(s, i) {
			return true
		}
	}
	return false
}

// isSeries reports whether a site has an event dimension over the rows whose elements are dependent.
func (r *rowwise) isSeries(s *Site) bool {
	if _, itself := s.Dist.(dist.Continued); itself || s.conditioned {
		return false
	}
	run, n := r.run[s.Name], len(s.Dist.Event())
	for axis := range n {
		i := len(run.Shape) - n + axis
		if i >= 0 && r.has(run, i) && !(s.Kind == Observed && dist.Apart(s.Dist, axis)) {
			return true
		}
	}
	return false
}

// observes reports whether an observed site changes with the number of rows, or nothing is observed.
func (r *rowwise) observes() bool {
	observed := false
	for _, s := range r.other {
		if s.Kind == Observed && r.any(s) {
			return true
		}
		observed = observed || s.Kind == Observed
	}
	return !observed
}

// rowwise finds the row dimensions by retracing the fitted model with a different number of rows.
func (m *Model) rowwise() *rowwise {
	r := &rowwise{lengths: map[int]bool{}, grouped: m.grouped}
	if m.before == nil {
		return r
	}
	r.run = m.before.sites()
	for _, c := range m.before.Columns {
		if m.replaced[c.Name] {
			r.lengths[c.Shape[0]] = true
		}
	}
	r.vary(m.before, m.mayVary(r.lengths), (*Model).sites)
	return r
}

// vary sets r.other to the sites of m with a different number of rows, resizing the first set of columns in choices for
// which the model can be traced.
func (r *rowwise) vary(m *Model, choices []map[string]bool, sites func(*Model) map[string]SiteInfo) {
	for _, varies := range choices {
		for _, size := range []func(rows int) int{func(n int) int { return n + 1 }, func(n int) int { return 2 * n }} { // some models accept only whole years
			if r.other = sites(m.resized(varies, size)); r.other != nil && r.observes() {
				r.varies = varies
				return
			}
		}
	}
	r.other = nil
}

// RowSites returns the names of the sites whose first axis runs over the rows of the data. It returns nil if that
// cannot be determined, because the model accepts no other number of rows or observes none.
func (m *Model) RowSites() []string {
	if m.again == nil {
		return nil
	}
	r := &rowwise{run: m.describedSites()}
	n := m.rows(r.run)
	long, counts := map[string]bool{}, map[string]bool{}
	for _, c := range m.Columns {
		long[c.Name] = len(c.Shape) > 0 && c.Shape[0] == n
	}
	maps.Copy(counts, long)
	for name, k := range m.Statics {
		counts[name] = k == n && !m.grouped(name)
	}
	r.vary(m, []map[string]bool{long, counts}, (*Model).describedSites)
	var names []string
	for name, s := range r.other {
		if len(s.Shape) > 0 && r.has(s, 0) {
			names = append(names, name)
		}
	}
	return names
}

// rows returns the number of rows: the largest leading dimension that an observed site shares with a column.
func (m *Model) rows(sites map[string]SiteInfo) (n int) {
	for _, s := range sites {
		if s.Kind == Observed && len(s.Shape) > 0 && s.Shape[0] > n && slices.ContainsFunc(m.Columns, func(c Column) bool { return len(c.Shape) > 0 && c.Shape[0] == s.Shape[0] }) {
			n = s.Shape[0]
		}
	}
	return n
}

// describedSites is like sites, but also works for a model in another process.
func (m *Model) describedSites() map[string]SiteInfo {
	b, err := CompilePrior(m)
	if err != nil { // an improper prior has no draws
		b, err = Compile(m, Options{})
	}
	if err != nil {
		return nil
	}
	return sitesByName(b.Manifest.Sites)
}

// mayVary returns candidate sets of the training columns and statics that follow the row count, most likely first:
// those that the new rows changed, all of the same length, and all. A wrong set causes a shape mismatch.
func (m *Model) mayVary(lengths map[int]bool) []map[string]bool {
	long, all := map[string]bool{}, map[string]bool{}
	maps.Copy(long, m.replaced)
	for _, c := range m.before.Columns {
		all[c.Name] = len(c.Shape) > 0
		long[c.Name] = long[c.Name] || all[c.Name] && lengths[c.Shape[0]]
	}
	for name, n := range m.before.Statics {
		long[name] = long[name] || lengths[n] && !m.grouped(name)
		all[name] = long[name]
	}
	if lengths[1] { // length 1 broadcasts with anything
		return []map[string]bool{long, all}
	}
	return []map[string]bool{m.replaced, long, all}
}

// sites describes the model's sites by name. It returns nil if the model cannot be traced.
func (m *Model) sites() map[string]SiteInfo {
	k := &compiler{m: m}
	if k.lay(false) != nil {
		return nil
	}
	return sitesByName(k.manifest.Sites)
}

func sitesByName(sites []SiteInfo) map[string]SiteInfo {
	out := map[string]SiteInfo{}
	for _, s := range sites {
		out[s.Name] = s
	}
	return out
}

// resized returns the model with size applied to the selected columns and statics. The result can be traced but not
// run.
func (m *Model) resized(varies map[string]bool, size func(int) int) *Model {
	out := *m
	out.Columns, out.Statics = slices.Clone(m.Columns), maps.Clone(m.Statics)
	for i, c := range out.Columns {
		if varies[c.Name] {
			out.Columns[i].Shape = slices.Clone(c.Shape)
			out.Columns[i].Shape[0] = size(c.Shape[0])
		}
	}
	for name, n := range out.Statics {
		if varies[name] {
			out.Statics[name] = size(n)
		}
	}
	return &out
}

// changed returns the columns of the fitted model m that differ in other, and the statics that changed with them. An
// omitted column counts as changed if a changed one has its length. lengths holds the lengths of all resupplied
// columns.
func (m *Model) changed(other *Model, lengths map[int]bool) map[string]bool {
	out, absent, was := map[string]bool{}, map[string]bool{}, map[int]bool{}
	for _, c := range m.Columns {
		i := slices.IndexFunc(other.Columns, func(o Column) bool { return o.Name == c.Name })
		switch {
		case len(c.Shape) == 0:
		case i < 0:
			absent[c.Name] = true
		case m.Partly() || !slices.Equal(other.Columns[i].Shape, c.Shape) || !slices.Equal(other.Columns[i].Bytes, c.Bytes):
			out[c.Name], was[c.Shape[0]] = true, true
		}
	}
	again := len(out) == 0 // the training rows again, which may represent new ones
	if again {
		was = lengths
	}
	for _, c := range m.Columns {
		if len(c.Shape) > 0 && was[c.Shape[0]] && (again || absent[c.Name]) {
			out[c.Name] = true
		}
	}
	for name, n := range m.Statics {
		if was[n] && other.Statics[name] != n && !m.grouped(name) {
			out[name] = true
		}
	}
	return out
}
