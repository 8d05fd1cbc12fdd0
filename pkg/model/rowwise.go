package model

import (
	"maps"
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
)

// rowwise tells the dimensions of sites that have an element for each row from those that only happen to have as many: months, in a year of monthly sales.
type rowwise struct {
	run, other map[string]SiteInfo // the run's sites, and the same with another number of rows; other is nil where the model takes no other
	lengths    map[int]bool        // of the run's columns that have other rows now
	varies     map[string]bool     // the run's columns, and numbers in its data struct, that have the length of the rows
	grouped    func(dim string) bool
}

// has reports whether the number of rows decides how long dimension i of a site is, those of steps included.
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

// any reports whether the number of rows decides how many elements a site has.
func (r *rowwise) any(s SiteInfo) bool {
	for i := range s.Shape {
		if r.has(s, i) {
			return true
		}
	}
	return false
}

// isSeries reports whether a value of a site has an element for each row, of which those of some tell of the others.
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

// observes reports whether what is observed has other rows.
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

// rowwise traces the run's model with another number of rows: what belongs to them has another length then.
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

// vary sets other to what sites returns of the model m with another number of rows, in the first of some choices of columns that it can be traced with.
func (r *rowwise) vary(m *Model, choices []map[string]bool, sites func(*Model) map[string]SiteInfo) {
	for _, varies := range choices {
		for _, size := range []func(rows int) int{func(n int) int { return n + 1 }, func(n int) int { return 2 * n }} { // some models take whole years alone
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

// rows returns how many rows the data have: the length of a column that what is observed has, the largest one.
func (m *Model) rows(sites map[string]SiteInfo) (n int) {
	for _, s := range sites {
		if s.Kind == Observed && len(s.Shape) > 0 && s.Shape[0] > n && slices.ContainsFunc(m.Columns, func(c Column) bool { return len(c.Shape) > 0 && c.Shape[0] == s.Shape[0] }) {
			n = s.Shape[0]
		}
	}
	return n
}

// describedSites is sites for a model that another process may have.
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

// mayVary returns which columns of the run, and numbers in its data struct, may have the length of the rows, the likeliest first: those that other rows have
// other elements of; all that are as long; all. The wrong ones don't go together with the others.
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
	if lengths[1] { // what has one element goes together with anything
		return []map[string]bool{long, all}
	}
	return []map[string]bool{m.replaced, long, all}
}

// sites describes all sites of the model by name; nil: it can't be traced.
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

// resized returns the model with another number of rows in some columns, and other numbers in the place of some in its data struct. It can be traced, not run.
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

// changed returns the columns of m, the run's model, of which the model other has other elements, and the numbers that changed along with them. What is not
// given again changes with those that are as long. lengths are those of all columns that are given again.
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
	again := len(out) == 0 // the rows of the run once more: they may stand for others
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
