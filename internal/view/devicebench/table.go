package devicebench

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/store"
)

// Markdown returns the results as a table to paste into a bug report, followed by their problems in full.
func Markdown(results []Result) string {
	var b, problems strings.Builder
	b.WriteString("| model | engine | chains | compile, s | leapfrogs/s | ESS/s | ESS/s over wasm's | R-hat | difference, MCSE | draws |\n")
	b.WriteString("|---|---|--:|--:|--:|--:|--:|--:|--:|---|\n")
	var wasm store.Float
	for _, r := range results {
		verdict, difference := "agree", fmt.Sprintf("%.1f", r.LargestDifference)
		if r.Engine == engines.Wasm {
			wasm, verdict, difference = r.ESSRate, "reference", ""
		}
		if r.Problem != "" {
			verdict = "FAILED"
			fmt.Fprintf(&problems, "\n%s on %s:\n\n    %s\n", r.Model, r.Engine, strings.ReplaceAll(r.Problem, "\n", "\n    "))
		}
		figures := "| | | | | "
		if r.LeapfrogRate > 0 {
			figures = fmt.Sprintf("%.1f | %.0f | %.0f | %.2f | %.3f | %s", r.CompileSeconds, r.LeapfrogRate, r.ESSRate, r.ESSRate/wasm, r.RHat, difference)
		}
		fmt.Fprintf(&b, "| %s | %s | %d | %s | %s |\n", r.Model, r.Engine, r.Chains, figures, verdict)
	}
	return b.String() + problems.String()
}

// Err returns an error if any result has a problem.
func Err(results []Result) error {
	if slices.ContainsFunc(results, func(r Result) bool { return r.Problem != "" }) {
		return errors.New("a run failed its check: please report a bug with this output")
	}
	return nil
}
