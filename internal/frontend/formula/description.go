package formula

import (
	"slices"
	"strings"
)

// Description is the lines of model.Model.Priors in fields, for tables. See describePriors.
type Description struct {
	Families []FamilyDescription
	Priors   []PriorDescription
}

// FamilyDescription is the family of a response, or of a mixture component.
type FamilyDescription struct {
	Response, Family string
	Link             string // "" for a compositional family
}

// PriorDescription is the prior of a site.
type PriorDescription struct {
	Site, Distribution, Meaning string
	Interval                    string // the central 90 %, as "-1 to 1"; "" if it is unknown
}

// DescriptionOf splits the lines that a formula's model has as its Priors.
func DescriptionOf(lines []string) (d Description) {
	for _, line := range lines {
		if site, rest, ok := strings.Cut(line, " ~ "); ok {
			p := PriorDescription{Site: site}
			p.Distribution, rest, _ = strings.Cut(rest, ": ")
			p.Meaning, p.Interval, _ = strings.Cut(rest, "; 90 % from ")
			d.Priors = append(d.Priors, p)
			continue
		}
		var f FamilyDescription
		f.Response, line, _ = strings.Cut(line, ": family ")
		f.Family, line, _ = strings.Cut(line, ", ")
		if link, ok := strings.CutPrefix(line, "link "); ok {
			f.Link, _, _ = strings.Cut(link, ",")
		}
		d.Families = append(d.Families, f)
	}
	return d
}

// ParameterLink is the link of a distributional parameter that has a linear predictor.
type ParameterLink struct{ Parameter, Link string }

// ParameterLinks returns those of the described formula, whose text is given. See predictDistParam.
func (d Description) ParameterLinks(text string) (out []ParameterLink) {
	var modelled []string // the left sides after the first, such as sigma or nu + sigma, also inside bf()
	pieces := strings.Split(Equations(text), "~")
	for i := 1; i < len(pieces)-1; i++ {
		left := pieces[i][strings.LastIndexAny(pieces[i], ";,(")+1:]
		modelled = append(modelled, strings.Fields(strings.ReplaceAll(left, "+", " "))...)
	}
	names := map[support]string{realLine: "identity", aboveOne: "logm1", proportion: "logit", positive: "log"}
	for _, p := range distParams {
		isNonlinear := func(q PriorDescription) bool {
			return q.Meaning == "nonlinear parameter" && strings.HasSuffix(q.Site, p.name+"_Intercept")
		}
		if !slices.Contains(modelled, p.name) || slices.ContainsFunc(d.Priors, isNonlinear) {
			continue
		}
		for _, f := range d.Families {
			if override, ok := familyOverrides[f.Family+" "+p.name]; ok {
				p = override
			}
		}
		out = append(out, ParameterLink{p.name, names[p.support]})
	}
	return out
}

// AsWritten returns the text of a stored formula without the lines that Stored adds to it.
func AsWritten(stored string) string {
	var out strings.Builder
	for line := range strings.Lines(stored) {
		if !strings.HasPrefix(line, graphPrefix+`"`) && !slices.Contains([]string{"prior " + autoscaledPriors, rescaledLine}, strings.TrimSpace(line)) {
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
