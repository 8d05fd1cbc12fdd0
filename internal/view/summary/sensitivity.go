package summary

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/screen"
)

// Sensitivities writes a table of power-scaling sensitivities, sorted by that to the prior. The diagnoses are left out
// if they would make a line longer than columns; 0 means any length.
func Sensitivities(w io.Writer, list []loo.Sensitivity, columns int) error {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b loo.Sensitivity) int { return cmp.Compare(b.Prior, a.Prior) })
	nameWidth, diagnosisWidth := len("parameter"), 0
	for _, s := range list {
		nameWidth, diagnosisWidth = max(nameWidth, screen.Width(s.Name)), max(diagnosisWidth, len(s.Diagnosis()))
	}
	header := screen.Pad("parameter", nameWidth) + " prior likelihood"
	fits := columns == 0 || len(header)+2+diagnosisWidth <= columns
	var b strings.Builder
	b.WriteString(header + "\n")
	for _, s := range list {
		fmt.Fprintf(&b, "%s %5.3f %10.3f", screen.Pad(s.Name, nameWidth), s.Prior, s.Likelihood)
		if diagnosis := s.Diagnosis(); diagnosis != "" && fits {
			b.WriteString("  " + diagnosis)
		}
		b.WriteByte('\n')
	}
	for _, note := range [][2]string{
		{loo.CheckConflict, "Prior-data conflict: %s.\nPower-scaling can't see it; the summary describes it."},
		{loo.CheckNotMade, "Not checked: %s.\nPower-scaling can't rule out a conflict with such a prior."},
	} {
		var names []string
		for _, s := range list {
			if s.Check == note[0] {
				names = append(names, s.Name)
			}
		}
		if names != nil {
			fmt.Fprintf(&b, "\n"+note[1]+"\n", phrase.Some(names, namesShown))
		}
	}
	if slices.ContainsFunc(list, func(s loo.Sensitivity) bool { return s.Prior >= loo.SensitivityThreshold }) {
		fmt.Fprintf(&b, "\nA sensitivity of %v or more means that scaling the prior or the likelihood\n"+
			"visibly changes the posterior. Check that the priors reflect real knowledge.\n%s\n",
			loo.SensitivityThreshold, message.HelpLine(message.Warning{Kind: message.PriorDataConflict}))
	}
	_, err := io.WriteString(w, b.String())
	return err
}
