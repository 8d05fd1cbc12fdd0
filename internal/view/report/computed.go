package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/estimate"
)

// computedTables has the marginal effects, contrasts and hypotheses that were computed from the run, as they were printed.
func (b *builder) computedTables() (out []Block) {
	tables, err := estimate.ReadKept(b.run)
	if err != nil {
		b.run.Notef("Note: the report has no contrasts: %s", err)
	}
	slices.SortStableFunc(tables, func(a, b estimate.Kept) int { return strings.Compare(a.Title, b.Title) })
	for _, t := range tables {
		shown := min(len(t.Rows), maxListed)
		out = append(out, Block{Table: &Table{Header: t.Header, Rows: t.Rows[:shown]}, Caption: t.Title + "."})
		if shown < len(t.Rows) {
			t.Notes = append(t.Notes, fmt.Sprintf("These are the first %d of %d rows.", shown, len(t.Rows)))
		}
		if len(t.Notes) > 0 {
			out = append(out, Block{Text: strings.Join(t.Notes, " ")})
		}
	}
	return out
}
