package results

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
)

// SolverCheck returns the result of the check of the solvers' tolerances, or nil if there is none for these draws.
func (s *Summary) SolverCheck() *store.SolverCheck {
	if check := s.Run.SolverCheck; s.Run.Schema.SampleStats && check != nil && check.Draws == s.Draws {
		return check
	}
	return nil
}

// SolverWarning returns the warning for a check that failed or could not be made, and otherwise "". check may be nil.
func SolverWarning(check *store.SolverCheck) string {
	const remedy = "run again with relative and absolute tolerances that are 1,000 times smaller, or with more fixed steps"
	switch {
	case check == nil:
		return ""
	case !check.Checked:
		return fmt.Sprintf("The solver's tolerances were not checked: %s. To check them, %s, and compare.", check.Reason, remedy)
	case check.Shift <= verdict.NegligibleShift:
		return ""
	}
	size := fmt.Sprintf("about %.2f", float64(check.Shift))
	if check.Shift >= 0.9 { // the weight is on a few draws, which bounds the change of a standard deviation by 1
		size = "1 or more"
	}
	return fmt.Sprintf("The solver's error biases the posterior: tighter tolerances move %s by %s standard deviations; %s.",
		check.Parameter, size, remedy)
}
