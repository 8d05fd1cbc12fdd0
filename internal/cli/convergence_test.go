package cli

import (
	"testing"

	"github.com/drey-sampler/drey/internal/verdict"
)

// TestRequireConvergence: every reason fails a run, except a prior-data conflict. So does a missing check.
func TestRequireConvergence(t *testing.T) {
	for _, kind := range verdict.Kinds() {
		v := verdict.Verdict{Final: true, Draws: 1000}
		v.Add(verdict.Reason{Kind: kind, Text: "a clause"})
		err := checkConvergence(v)
		if kind == verdict.PriorConflict {
			if err != nil {
				t.Errorf("%s: %v", kind, err)
			}
		} else if err == nil || statusOf(err) != ExitNotConverged {
			t.Errorf("%s: got %v, want the status %d", kind, err, ExitNotConverged)
		}
	}
	if checkConvergence(verdict.Verdict{Final: true, Draws: 1000, Pending: verdict.Unreviewed}) == nil {
		t.Error("a run passes without its checks")
	}
}
