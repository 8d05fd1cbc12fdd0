package formula

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/model"
)

// describe returns the families, links and priors of the model.
func (b *builder) describe() model.Description {
	d := b.description
	for _, s := range b.summaries {
		d.Priors = append(d.Priors, model.PriorDescription{
			Site: s.name, Distribution: s.prior, Meaning: s.description, Interval: centralInterval(s.distribution), Centred: s.centred,
		})
	}
	return d
}

// AsWritten returns the text of a stored formula without the lines that Stored adds to it.
func AsWritten(stored string) string {
	added := []string{"prior " + autoscaledPriors, knotsLine, rescaledLine, breslowLine, surveyedLine, codesLine}
	var out strings.Builder
	for line := range strings.Lines(stored) {
		if kindOfLine(line) == nil && !slices.Contains(added, strings.TrimSpace(line)) {
			out.WriteString(line)
		}
	}
	return strings.TrimSpace(out.String())
}

// Equations returns the statements of a formula that have terms, on one line and without its family, priors and levels.
func Equations(text string) string {
	var out []string
	for all, at := []rune(text), 0; at < len(all); {
		end := endOf(all, at)
		words := strings.Fields(string(all[at:end]))
		line := strings.Join(words, " ")
		isPrior := len(words) > 1 && words[0] == "prior" && !strings.ContainsAny(words[1][:1], "~|")
		if at = end + 1; strings.Contains(line, "~") && !isPrior && line[0] != '#' {
			out = append(out, line)
		}
	}
	return strings.Join(out, "; ")
}
