package bundle

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ErrSummed means that sufficient statistics have already replaced the rows, so there are none to separate.
var ErrSummed = errors.New("chains read sums in the place of the rows already")

// Cut separates the sum over a plate's rows from the rest of the log density; "" selects the plate with the most rows.
// The error is ErrSummed, or names the site that prevents the separation and says why.
// If some columns have no elements, it separates their rows: see reduce.CutStreamed.
func (r *Reduced) Cut(plate string) (*reduce.Cut, error) {
	var streamed []int
	for i, c := range r.Columns {
		if len(c.Bytes) == 0 && tensor.NumElements(c.Shape) > 0 {
			streamed = append(streamed, 1+i)
		}
	}
	if streamed != nil {
		return r.cutStreamed(streamed)
	}
	return r.cut(plate, func(f *tensor.Func, rows int) (*reduce.Cut, error) { return reduce.CutRows(f, r.array, rows) })
}

// cutStreamed is Cut, given the parameters that take streamed columns. Its error names the first site that can't be cut on
// its own, with its line.
func (r *Reduced) cutStreamed(columns []int) (*reduce.Cut, error) {
	c, err := r.cut("", func(f *tensor.Func, _ int) (*reduce.Cut, error) { return reduce.CutStreamed(f, columns) })
	var o *reduce.Obstacle
	if !errors.As(err, &o) {
		return c, err
	}
	place := func(site string) string {
		if r.Places[site] == "" {
			return ""
		}
		return " (" + r.Places[site] + ")"
	}
	if s := r.siteAt(o.Latent); s != nil {
		return nil, fmt.Errorf("%w%s", err, place(s.Name))
	}
	for i, site := range r.SiteLogDensity.Out {
		f, failure := tensor.TraceLike(r.SiteLogDensity, func(args []tensor.Value) []tensor.Value {
			return []tensor.Value{r.SiteLogDensity.ApplyWith(nil, args...)[i].Sum()}
		})
		if failure != nil {
			return nil, failure
		}
		if f = simplify.Run(f); !usedBy(f)[f.Body.Params[0]] {
			continue // its sum is a constant of the log density
		}
		if _, failure = reduce.CutStreamed(f, columns); errors.As(failure, &o) && o.Rows > 0 {
			return nil, fmt.Errorf("site %q%s: %w", site.Name, place(site.Name), o)
		}
	}
	return nil, err
}

func (r *Reduced) cut(plate string, cut func(f *tensor.Func, rows int) (*reduce.Cut, error)) (*reduce.Cut, error) {
	rows := 0
	if plate != "" {
		if rows = r.sizeOf(plate); rows == 0 {
			return nil, fmt.Errorf("model %s has no plate %q with data (%s)", r.Manifest.Model, plate, r.platesWithData())
		}
	}
	density, err := r.withSplines()
	if err != nil {
		return nil, err
	}
	f, err := tensor.TraceLike(r.LogDensity, func(args []tensor.Value) []tensor.Value {
		return density.ApplyWith(nil, args[:len(density.In)]...)[:1]
	})
	if err != nil {
		return nil, err
	}
	c, err := cut(simplify.Run(f), rows)
	if r.isSummed() && (err != nil || !r.isRows(c.Rows)) {
		return nil, ErrSummed
	}
	var o *reduce.Obstacle
	if !errors.As(err, &o) {
		return c, err
	}
	if plate != "" {
		plate = fmt.Sprintf("plate %q: ", plate)
	}
	if s := r.siteAt(o.Latent); s != nil {
		return nil, fmt.Errorf("%s%w: that of site %q", plate, o, s.Name)
	}
	if s := r.observing(o.Rows); s != nil {
		return nil, fmt.Errorf("%sobserved site %q: %w", plate, s.Name, o)
	}
	return nil, fmt.Errorf("%s%w", plate, o)
}

// withSplines returns LogDensity with the splines whose bases Reduce has stored, so that shards look them up. It may lack
// the last columns.
func (r *Reduced) withSplines() (*tensor.Func, error) {
	if r.LogDensity != r.hoisting.after {
		return r.LogDensity, nil
	}
	f, err := reduce.HoistDataForCut(r.hoisting.before)
	return cmp.Or(f, r.LogDensity), err
}

// isSummed reports whether sufficient statistics have entirely replaced some rows.
func (r *Reduced) isSummed() bool {
	return slices.ContainsFunc(r.Sums, func(s reduce.Sum) bool { return s.Kinds == 0 && !s.Left })
}

// isRows reports whether n is the number of rows, or of distinct rows, of an observed site. Otherwise it belongs to
// sufficient statistics: the matrix factor that replaces a regression's data has rows too.
func (r *Reduced) isRows(n int) bool {
	return r.observing(n) != nil || slices.ContainsFunc(r.Sums, func(s reduce.Sum) bool { return s.Kinds == n })
}

// observing returns the observed site with the given number of rows or elements, or nil.
func (r *Reduced) observing(rows int) *SiteInfo {
	for i := range r.Manifest.Sites {
		s := &r.Manifest.Sites[i]
		if s.Kind == Observed && len(s.Shape) > 0 && (s.Shape[0] == rows || tensor.NumElements(s.Shape) == rows) {
			return s
		}
	}
	return nil
}

// PlateOf returns the name of a cut's plate, or "" if it has none.
func (r *Reduced) PlateOf(c *reduce.Cut) string {
	if s := r.observing(c.Rows); s != nil && s.Shape[0] == c.Rows && len(s.Dims) > 0 {
		return s.Dims[0]
	}
	return ""
}

// sizeOf returns the size of the named plate if it contains observed sites, else 0.
func (r *Reduced) sizeOf(plate string) int {
	for _, s := range r.Manifest.Sites {
		if i := slices.Index(s.Dims, plate); i >= 0 && s.Kind == Observed {
			return s.Shape[i]
		}
	}
	return 0
}

// platesWithData names the dimensions of the observed sites.
func (r *Reduced) platesWithData() string {
	var names []string
	for _, s := range r.Manifest.Sites {
		for _, dim := range s.Dims {
			if s.Kind == Observed && !slices.Contains(names, dim) {
				names = append(names, dim)
			}
		}
	}
	if len(names) == 0 {
		return "it observes nothing in a plate"
	}
	return fmt.Sprintf("plates with data: %s", strings.Join(names, ", "))
}

// siteAt returns the site that owns an element of the position, or nil.
func (r *Reduced) siteAt(element int) *SiteInfo {
	for i := range r.Manifest.Sites {
		if s := &r.Manifest.Sites[i]; s.IsLatent() && element >= s.Offset && element < s.Offset+s.UnconstrainedSize {
			return s
		}
	}
	return nil
}
