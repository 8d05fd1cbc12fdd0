package prepared

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Reductions describes what the chains read instead of the rows, one line per set of rows.
func (p *Sampler) Reductions() []string { return p.reductions(p.Run) }

func (p *Sampler) reductions(run *model.Reduced) (lines []string) {
	for _, s := range run.Sums { // two outcomes of the same rows share a line
		if line := p.reduction(s); !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines
}

func (p *Sampler) reduction(s reduce.Sum) string {
	rows := fmt.Sprintf("%d rows", s.Rows)
	for _, site := range p.Bundle.Manifest.Sites {
		if site.Kind == model.Observed && len(site.Shape) > 0 && (site.Shape[0] == s.Rows || tensor.NumElements(site.Shape) == s.Rows) {
			rows = fmt.Sprintf("%s: %s", site.Dims[0], rows)
			break
		}
	}
	var by []string
	for _, param := range s.By {
		by = append(by, p.Model.Columns[param-1].Name)
	}
	switch {
	case s.Left:
		return fmt.Sprintf("%s, costly functions for %d distinct rows", rows, s.Kinds)
	case s.Kinds > 0:
		return fmt.Sprintf("%s → %d distinct rows", rows, s.Kinds)
	case len(by) > 0 && s.Groups == 1:
		return fmt.Sprintf("%s → sufficient statistics for 1 group by %s", rows, strings.Join(by, " and "))
	case len(by) > 0:
		return fmt.Sprintf("%s → sufficient statistics for %d groups by %s", rows, s.Groups, strings.Join(by, " and "))
	}
	return rows + " → sufficient statistics"
}
