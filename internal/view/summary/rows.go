package summary

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/spelling"
)

// column is a column of the table. Its name is the one in ArviZ and in the JSON.
type column struct {
	name   string
	number func(p *results.Parameter) float64
	text   func(x float64, f format) string // f is the parameter's format
	spare  int                              // columns are dropped in descending order to make room for names; 0: never
	error  bool                             // it measures Monte Carlo error, which a constant lacks
}

// of returns the column's value for p, and whether it applies.
func (c *column) of(p *results.Parameter) (x float64, has bool) {
	return c.number(p), !c.error || !constant(p)
}

// cell formats the column's value for p, whose format is f.
func (c *column) cell(p *results.Parameter, f format) string {
	if x, has := c.of(p); has {
		return c.text(x, f)
	}
	return ""
}

// columnsOf returns the columns of a summary. Predictive draws have no diagnostics.
func columnsOf(s *results.Summary) []column {
	low, high := results.IntervalNames(s.Prob, s.HPDI)
	ends := func(p *results.Parameter) [2]float64 {
		if s.HPDI {
			return [2]float64{p.HPDILow, p.HPDIHigh}
		}
		return [2]float64{p.QLow, p.QHigh}
	}
	like := func(x float64, f format) string { return f.text(x) }
	places := func(more int) func(float64, format) string { // chooses an exponent independently of the mean
		return func(x float64, f format) string { return format{decimals: f.decimals + more}.text(x) }
	}
	out := []column{
		{name: "mean", number: func(p *results.Parameter) float64 { return p.Mean }, text: like},
		{name: "sd", number: func(p *results.Parameter) float64 { return p.SD }, text: places(0)},
		{name: "median", number: func(p *results.Parameter) float64 { return p.Median }, text: like, spare: 2},
		{name: low, number: func(p *results.Parameter) float64 { return ends(p)[0] }, text: like},
		{name: high, number: func(p *results.Parameter) float64 { return ends(p)[1] }, text: like},
	}
	if s.HasObserved {
		out = slices.Insert(out, 0, column{name: "observed", number: func(p *results.Parameter) float64 { return p.Observed }, text: func(x float64, _ format) string {
			if math.IsNaN(x) {
				return ""
			}
			return strconv.FormatFloat(x, 'g', 6, 64)
		}})
	}
	if s.Fit != nil && s.Fit.Guide == svi.GuideDelta {
		out[0].name = "mode"
		return out[:1]
	}
	if hasChainDiagnostics(s) {
		count := func(x float64, _ format) string { return integerFormat.text(x) }
		three := func(x float64, _ format) string { return format{decimals: 3}.text(x) }
		out = append(out,
			column{name: "ess_bulk", number: func(p *results.Parameter) float64 { return p.ESSBulk }, text: count, error: true},
			column{name: "ess_tail", number: func(p *results.Parameter) float64 { return p.ESSTail }, text: count, spare: 3, error: true},
			column{name: "r_hat", number: func(p *results.Parameter) float64 { return p.RHat }, text: three, error: true},
			column{name: "mcse_mean", number: func(p *results.Parameter) float64 { return p.MCSEMean }, text: places(1), spare: 1, error: true},
		)
	}
	if s.Fit != nil && s.Run.Settings.Chains == 1 {
		out = slices.DeleteFunc(out, func(c column) bool { return c.name == "r_hat" })
	}
	return out
}

// selection holds the parameters that a table shows.
type selection struct {
	rows     []*results.Parameter
	left     int // omitted for lack of room
	constant int // omitted as structural constants
}

// sortOrder is a way to sort the table.
type sortOrder struct {
	name   string
	by     func(a, b *results.Parameter) int
	ranked bool // by a figure that screened parameters lack
}

// sortOrders returns the alternatives to worst-first. Columns sort in descending order, except ESS. NaN comes last.
func sortOrders() []sortOrder {
	largest := func(of func(p *results.Parameter) float64) func(a, b *results.Parameter) int {
		return func(a, b *results.Parameter) int { return cmp.Compare(of(b), of(a)) }
	}
	return []sortOrder{
		{name: Model, by: func(_, _ *results.Parameter) int { return 0 }},
		{name: "name", by: func(a, b *results.Parameter) int { return cmp.Compare(a.Label, b.Label) }},
		{name: "mean", by: largest(func(p *results.Parameter) float64 { return p.Mean })},
		{name: "sd", by: largest(func(p *results.Parameter) float64 { return p.SD })},
		{name: "ess_bulk", by: largest(func(p *results.Parameter) float64 { return -p.ESSBulk }), ranked: true},
		{name: "ess_tail", by: largest(func(p *results.Parameter) float64 { return -p.ESSTail }), ranked: true},
		{name: "r_hat", by: largest(func(p *results.Parameter) float64 { return p.RHat }), ranked: true},
	}
}

// Worst is the default order, and Model the order of the model's sites.
const (
	Worst = "worst"
	Model = "model"
)

// Orders names the ways to sort the table.
func Orders() []string {
	names := []string{Worst}
	for _, o := range sortOrders() {
		names = append(names, o.name)
	}
	return names
}

// selectRows returns the named parameters, or else at most most of them unless the view asks for all.
func selectRows(s *results.Summary, v *View, most int) (out selection, err error) {
	if out.rows, err = Named(s, v.Sites); err != nil {
		return out, err
	}
	if !v.All && len(v.Sites) == 0 {
		all := len(out.rows)
		out.rows = slices.DeleteFunc(out.rows, func(p *results.Parameter) bool { return p.Fixed })
		out.constant = all - len(out.rows)
	}
	bad := most // leading rows that are always kept
	if !Sort(s, out.rows, v.Sort) {
		bad = len(out.rows)
		threshold := s.ESSThreshold()
		if i := slices.IndexFunc(out.rows, func(p *results.Parameter) bool { return badness(s, p, threshold) == 0 }); i >= 0 {
			bad = i
		}
	}
	if len(out.rows) <= most || v.All || v.File || len(v.Sites) > 0 {
		return out, nil
	}
	out.left = len(out.rows) - most
	if bad < most {
		out.rows = append(out.rows[:bad:bad], spreadOverSites(out.rows[bad:], most-bad)...)
	}
	out.rows = out.rows[:most]
	return out, nil
}

// Sort sorts parameters by one of Orders. For any other word it sorts the worst first and returns false.
func Sort(s *results.Summary, all []*results.Parameter, word string) (named bool) {
	if i := slices.IndexFunc(sortOrders(), func(o sortOrder) bool { return o.name == word }); i >= 0 {
		slices.SortStableFunc(all, sortOrders()[i].by)
		return true
	}
	worstFirst(s, all, func(*results.Parameter) float64 { return 0 })
	return false
}

// worstFirst sorts parameters by descending badness, then by an ascending key, and otherwise keeps their order. It
// computes the keys once, since there may be a million.
func worstFirst(s *results.Summary, all []*results.Parameter, then func(*results.Parameter) float64) {
	type keyed struct {
		badness, then float64
		place         int
		p             *results.Parameter
	}
	keys, threshold := make([]keyed, len(all)), s.ESSThreshold()
	for i, p := range all {
		keys[i] = keyed{badness(s, p, threshold), then(p), i, p}
	}
	slices.SortFunc(keys, func(a, b keyed) int {
		return cmp.Or(cmp.Compare(b.badness, a.badness), cmp.Compare(a.then, b.then), a.place-b.place)
	})
	for i := range keys {
		all[i] = keys[i].p
	}
}

// Named returns the parameters with the given site or element names, in the model's order; all for no names.
func Named(s *results.Summary, names []string) ([]*results.Parameter, error) {
	var out []*results.Parameter
	found := map[string]bool{}
	var known []string
	for i := range s.Parameters {
		p := &s.Parameters[i]
		if len(known) == 0 || known[len(known)-1] != p.Site {
			known = append(known, p.Site)
		}
		take := len(names) == 0
		for _, name := range names {
			if name == p.Site || name == p.Name || name == p.Label {
				take, found[name] = true, true
			}
		}
		if take {
			out = append(out, p)
		}
	}
	for _, name := range names {
		if !found[name] {
			hint := ""
			if near := spelling.Nearest(name, known); near != "" {
				hint = fmt.Sprintf("; did you mean %q?", near)
			}
			return nil, message.Errorf("--sites: the run has no draws of %q%s (sites: %s)", name, hint, strings.Join(known, ", "))
		}
	}
	return out, nil
}

// constant reports whether all draws of a parameter are equal.
func constant(p *results.Parameter) bool { return p.SD == 0 && p.NaNs == 0 && p.Kind != store.Discrete }

// badness is above 1 for a parameter that fails the R-hat or ESS threshold, growing with the failure, and otherwise 0.
// threshold is s.ESSThreshold(), which may take a pass over all parameters.
func badness(s *results.Summary, p *results.Parameter, threshold float64) float64 {
	if !s.Run.Schema.SampleStats || s.Fit != nil || tooFewDraws(s) || p.Kind == store.Auxiliary || p.NaNs > 0 || constant(p) {
		return 0
	}
	worst := math.Max(1, threshold/math.Max(math.Min(p.ESSBulk, p.ESSTail), 1))
	if p.RHat > s.RHatThreshold() {
		worst = math.Max(worst, 1+(p.RHat-1)/(maxRHat-1))
	}
	if worst > 1 {
		return worst
	}
	return 0
}

// spreadOverSites picks most parameters, in order, taking the leading elements of each site in turn.
func spreadOverSites(all []*results.Parameter, most int) []*results.Parameter {
	var sites [][]*results.Parameter
	for i, p := range all {
		if i == 0 || p.Site != all[i-1].Site {
			sites = append(sites, nil)
		}
		sites[len(sites)-1] = append(sites[len(sites)-1], p)
	}
	shown := make([]int, len(sites))
	for more := true; more && most > 0; {
		more = false
		for i := range sites {
			if shown[i] < len(sites[i]) && most > 0 {
				shown[i]++
				most--
				more = true
			}
		}
	}
	var out []*results.Parameter
	for i, site := range sites {
		out = append(out, site[:shown[i]]...)
	}
	return out
}

// omitted counts the omitted rows and says how to see them, or returns "".
func (c *selection) omitted(how string) string {
	var parts []string
	if c.left > 0 {
		parts = append(parts, strconv.Itoa(c.left)+" more")
	}
	if c.constant > 0 {
		parts = append(parts, strconv.Itoa(c.constant)+" constant")
	}
	if len(parts) == 0 {
		return ""
	}
	return fmt.Sprintf("… %s: %s", strings.Join(parts, " and "), how)
}

// MostDiagnostic returns the non-constant parameters, the most revealing first: those where divergences cluster (if
// diverging is set), then those that fail the thresholds most, then by ESS.
func MostDiagnostic(s *results.Summary, diverging bool) []*results.Parameter {
	var out []*results.Parameter
	if diverging {
		out = s.DivergenceClusters()
	}
	first, listed := len(out), map[*results.Parameter]bool{}
	for _, p := range out {
		listed[p] = true
	}
	for i := range s.Parameters {
		if p := &s.Parameters[i]; !p.Fixed && !constant(p) && p.Kind != store.Discrete && !listed[p] {
			out = append(out, p)
		}
	}
	if !s.Run.Schema.SampleStats {
		return out
	}
	worstFirst(s, out[first:], func(p *results.Parameter) float64 { return math.Min(p.ESSBulk, p.ESSTail) })
	return out
}

// Cells returns the header and rows of a table as strings, without the optional columns.
func Cells(s *results.Summary, all []*results.Parameter) (header []string, rows [][]string) {
	header = []string{""}
	columns := slices.DeleteFunc(columnsOf(s), func(c column) bool { return c.spare > 0 })
	for _, col := range columns {
		header = append(header, col.name)
	}
	for _, p := range all {
		row := []string{p.Label}
		for _, col := range columns {
			row = append(row, col.cell(p, formatOf(p)))
		}
		rows = append(rows, row)
	}
	return header, rows
}
