package summary

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// This file has the advice that changes the model, in each language that models are written in.

// languageOf returns the language of a run's model. For runs that don't record it, it is inferred from the stored
// files.
func languageOf(s *results.Summary) model.Language {
	if s.Run.Language != "" {
		return model.Language(s.Run.Language)
	}
	for _, f := range s.Run.Files {
		if extension, ok := strings.CutPrefix(f.Name, store.ModelText); ok && f.Role == "program" {
			return model.Language(extension)
		}
		if f.Role == "program" {
			return model.Python
		}
	}
	return model.Go
}

// nonCentre says how to sample some sites in the non-centred parameterisation.
func nonCentre(s *results.Summary, sites []*store.Site) string {
	var names, quoted, own []string
	value, correlated := "mu + tau * z", ""
	for _, site := range sites {
		names, quoted = append(names, site.Name), append(quoted, strconv.Quote(site.Name))
		if len(own) < namesShown {
			own = append(own, site.NonCentred)
		}
		if len(site.Shape) > 1 {
			correlated = " (for correlated effects, mu + L @ z with their Cholesky factor L)"
		}
	}
	switch languageOf(s) {
	case model.Go:
		return fmt.Sprintf("sample %s non-centred: model.With(f, model.NonCentred(%s)) instead of the model f", list(names), strings.Join(quoted, ", "))
	case model.Formula:
		return `sample the groups non-centred: add "; noncentred" to the formula`
	case model.Stan:
		return fmt.Sprintf("write %s non-centred: %s", list(names), strings.Join(own, "; "))
	case model.NumPyro:
		value = fmt.Sprintf("numpyro.deterministic(%s, %s)", quoted[0], value)
	case model.PyMC:
		value = fmt.Sprintf("pm.Deterministic(%s, %s)", quoted[0], value)
	}
	return fmt.Sprintf("write %s non-centred, with a standard normal z: %s%s", list(names), value, correlated)
}

// constrain says how to keep parameters inside the region where the density is finite.
func constrain(s *results.Summary) string {
	switch languageOf(s) {
	case model.Go:
		return "use distributions with that boundary (HalfNormal, Truncated)"
	case model.Formula:
		return "use a link that keeps the mean within its range (log, logit)"
	case model.Stan:
		return "declare the bounds of the parameters (<lower=…, upper=…>)"
	case model.NumPyro:
		return "use distributions with that boundary (dist.HalfNormal, dist.TruncatedNormal)"
	case model.PyMC:
		return "use distributions with that boundary (pm.HalfNormal, pm.Truncated)"
	}
	return "use priors or constraints with that boundary"
}

// priorOf formats a prior, given by its Go name, in the model's language. In a formula it names the parameter too.
func priorOf(s *results.Summary, site, family, args string) string {
	switch languageOf(s) {
	case model.Formula:
		return fmt.Sprintf(`"; prior %s ~ %s(%s)"`, cmp.Or(scaleOf(s, site), site), family, args)
	case model.Stan:
		family = map[string]string{"Normal": "normal", "StudentT": "student_t"}[family]
	case model.NumPyro:
		family = "dist." + family
	case model.PyMC: // whose second positional argument is not always the location
		if args == lightTails {
			args = "nu=4, …"
		}
		return fmt.Sprintf("pm.%s(%q, %s)", family, site, args)
	}
	return family + "(" + args + ")"
}

// scaleOf returns the standard deviation of a formula's group effects, basis weights or latent field, which have no
// prior but that one's. It returns "" for other sites.
func scaleOf(s *results.Summary, site string) string {
	name := "sd_" + strings.TrimSuffix(strings.TrimPrefix(site, "r_"), "_weights")
	if !strings.HasPrefix(site, "r_") && !strings.Contains(site, "(") {
		return ""
	}
	for _, other := range s.Run.Schema.Sites {
		// The name of a te() is also that of all its standard deviations, one for each margin.
		if other.Name == name || strings.HasSuffix(name, ")") && strings.HasPrefix(other.Name, name+"_") {
			return name
		}
	}
	return ""
}

// Arguments of the priors that advice suggests: a Student t with a variance, and a normal for logits (as rstanarm's).
const (
	lightTails = "4, …"
	weakPrior  = "0, 2.5"
)

// centre says how to centre a predictor.
func centre(s *results.Summary, column string) string {
	switch languageOf(s) {
	case model.Go:
		return "subtract its mean (add centre to its field's tag)"
	case model.Formula:
		return fmt.Sprintf("subtract its mean, with center(%s) in the formula", column)
	}
	return "subtract its mean"
}

// identifyRemedy says how to identify an intercept that is added to a free effect for each group. Without an
// intercept, they are added to other such effects.
func identifyRemedy(s *results.Summary, intercept, effects string) string {
	how := "ZeroSumNormal"
	switch languageOf(s) {
	case model.Formula:
		return "remove one of the two terms"
	case model.Stan:
		how = "sum_to_zero_vector"
	case model.NumPyro:
		how = "dist.ZeroSumNormal"
	case model.PyMC:
		how = "pm.ZeroSumNormal"
	}
	how = fmt.Sprintf("constrain %s to sum to 0 (%s)", effects, how)
	if intercept == "" {
		return how
	}
	return "remove " + intercept + ", or " + how
}
