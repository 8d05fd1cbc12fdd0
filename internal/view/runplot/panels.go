package runplot

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// The arrangement of interval plots: only parameters that can be compared share an axis.

// Group is the parameters of a formula's run that have one role, in the order of the model.
type Group struct {
	Role       formula.Role
	Parameters []*results.Parameter
}

// groupTitles use the terms of brms.
var groupTitles = map[formula.Role]string{
	formula.RoleIntercept:        "Population-level effects",
	formula.RoleCoefficient:      "Population-level effects",
	formula.RoleGroupSD:          "Variation between groups",
	formula.RoleGroupCorrelation: "Variation between groups",
	formula.RoleFamily:           "Distributional parameters",
	formula.RoleHyperparameter:   "Hyperparameters",
	formula.RoleGroupEffect:      "Group-level effects",
	formula.RoleLatent:           "Latent values",
}

// Title returns the group's heading, which consecutive groups may share.
func (g *Group) Title() string { return groupTitles[g.Role] }

// ByRole sorts parameters of a formula's run into groups, in the order of their roles. columns names its data.
func ByRole(s *results.Summary, columns []string, parameters []*results.Parameter) (groups []Group) {
	var sites []string
	for _, site := range s.Run.Schema.Sites {
		sites = append(sites, site.Name)
	}
	for _, site := range BySite(parameters) {
		role := formula.RoleOf(site[0].Site, sites, columns)
		i, found := slices.BinarySearchFunc(groups, role, func(g Group, r formula.Role) int { return cmp.Compare(g.Role, r) })
		if !found {
			groups = slices.Insert(groups, i, Group{Role: role})
		}
		groups[i].Parameters = append(groups[i].Parameters, site...)
	}
	return groups
}

// Panels returns the group's intervals, split among as many axes as they need.
func (g *Group) Panels(s *results.Summary) []plot.IntervalPanel {
	switch g.Role {
	case formula.RoleCoefficient: // the levels of a factor stay together
		return panelsOf(s, mergeSimilar(BySite(g.Parameters)), 0)
	case formula.RoleGroupSD:
		return panelsOf(s, mergeSimilar(slices.Collect(slices.Chunk(g.Parameters, 1))), 0)
	case formula.RoleGroupCorrelation:
		return panelsOf(s, [][]*results.Parameter{g.Parameters}, -1, 1)
	case formula.RoleGroupEffect:
		return panelsOf(s, byEffect(s, g.Parameters), 0)
	}
	return panelsOf(s, BySite(g.Parameters))
}

func panelsOf(s *results.Summary, sets [][]*results.Parameter, covers ...float64) (panels []plot.IntervalPanel) {
	for _, set := range sets {
		panels = append(panels, plot.IntervalPanel{Rows: IntervalsOf(s, set), Covers: covers})
	}
	return panels
}

// maxScaleRatio is by how much the magnitudes on one axis may differ. The smallest then extends some 10 pixels from 0.
const maxScaleRatio = 25

// mergeSimilar joins consecutive sets of parameters for as long as their magnitudes are similar.
func mergeSimilar(sets [][]*results.Parameter) (merged [][]*results.Parameter) {
	var least, most float64
	for _, set := range sets {
		size := 0.0
		for _, p := range set {
			size = max(size, math.Abs(p.QLow), math.Abs(p.QHigh))
		}
		if least, most = min(least, size), max(most, size); merged == nil || !(most <= maxScaleRatio*least) {
			merged, least, most = append(merged, nil), size, size
		}
		merged[len(merged)-1] = append(merged[len(merged)-1], set...)
	}
	return merged
}

// byEffect splits group-level effects, which are indexed by group and effect, into the intercepts and each slope.
func byEffect(s *results.Summary, parameters []*results.Parameter) (sets [][]*results.Parameter) {
	index := map[[2]string]int{}
	for _, p := range parameters {
		key := [2]string{p.Site}
		if len(s.Run.Schema.Site(p.Site).Shape) > 1 {
			key[1] = p.Name[strings.LastIndex(p.Name, ",")+1:]
		}
		if _, ok := index[key]; !ok {
			index[key], sets = len(sets), append(sets, nil)
		}
		sets[index[key]] = append(sets[index[key]], p)
	}
	return sets
}

// arrange returns the panels of an interval plot. Sites that are named or sorted are there to be compared, and share
// an axis. Otherwise each site has its own, or for a formula each role.
func arrange(run *fitted.Run, s *results.Summary, selected []*results.Parameter, o Options) []plot.IntervalPanel {
	sorted := o.Sort != summary.Model
	var groups []Group
	if run.IsFormula() && run.Info.Schema.SampleStats && !sorted {
		var columns []string
		if data, err := run.Rows(); err == nil { // without them, only a column with a parameter's name is misplaced
			columns = data.Columns.Names()
		}
		groups = ByRole(s, columns, selected)
	}
	switch {
	case len(groups) == 1 && groups[0].Role == formula.RoleGroupEffect:
		return panelsOf(s, byEffect(s, limited(run, selected)), 0)
	case sorted || len(o.Sites) > 0:
		return panelsOf(s, [][]*results.Parameter{limited(run, selected)})
	case groups == nil:
		return panelsOf(s, BySite(limited(run, selected)))
	}
	return formulaPanels(run, s, groups)
}

// formulaPanels has all but the effects of single groups and the latent values, which brms's plots leave out too.
func formulaPanels(run *fitted.Run, s *results.Summary, groups []Group) (panels []plot.IntervalPanel) {
	var omitted []string
	shown, total, title := 0, 0, ""
	for _, g := range groups {
		if g.Role >= formula.RoleGroupEffect && shown > 0 {
			for _, site := range BySite(g.Parameters) {
				omitted = append(omitted, site[0].Site)
			}
			continue
		}
		total += len(g.Parameters)
		if g.Parameters = g.Parameters[:min(len(g.Parameters), MaxParameters-shown)]; len(g.Parameters) == 0 {
			continue
		}
		shown += len(g.Parameters)
		own := g.Panels(s)
		if g.Title() != title {
			title, own[0].Title = g.Title(), g.Title()
		}
		panels = append(panels, own...)
	}
	if shown < total {
		run.Notef(firstParameters, shown, total)
	}
	if omitted != nil {
		run.Notef("The plot leaves out %s: choose with --sites.", strings.Join(omitted, ", "))
	}
	return panels
}

// limited returns as many parameters as a plot can show, with a note if there are more.
func limited(run *fitted.Run, all []*results.Parameter) []*results.Parameter {
	if len(all) > MaxParameters {
		run.Notef(firstParameters, MaxParameters, len(all))
	}
	return all[:min(len(all), MaxParameters)]
}
