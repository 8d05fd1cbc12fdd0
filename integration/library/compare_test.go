package library

import (
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestCompareUnlike checks which pairs of models have scores of the same kind.
func TestCompareUnlike(t *testing.T) {
	columns := map[string][]float64{}
	for i := range 24 {
		for name, x := range map[string]int{"y": i * i % 5, "t": 1 + i%7, "a": i % 2, "b": i % 3 / 2, "w": 1 + i%3, "one": 1, "g": i / 2} {
			columns[name] = append(columns[name], float64(x))
		}
		columns["zero"], columns["share"] = append(columns["zero"], -math.Floor(1/(1+columns["y"][i]))), append(columns["share"], float64(i%5)/4)
	}
	data, short := drey.Data{}, []drey.Option{drey.Seed(testseed.Shift(1)), drey.Chains(1), drey.Warmup(30), drey.Draws(30)}
	for name, x := range columns {
		data[name] = x
	}
	stan := func(term string) *drey.Posterior {
		return succeeded(drey.Stan(t.Context(), "data { array[24] int y; } parameters { real<lower=0> m; } model { m ~ exponential(1); } "+
			"generated quantities { vector[24] log_lik; for (i in 1:24) log_lik[i] = "+term+"; }", drey.Data{"y": columns["y"]}, short...))(t)
	}
	fits := map[string]*drey.LOO{}
	for name, post := range map[string]*drey.Posterior{
		"lpmf": stan("poisson_lpmf(y[i] | m)"), "lpdf": stan("normal_lpdf(y[i] | m, 1)"),
		"tobit": succeeded(drey.Sample(t.Context(), func(c *model.Context, d measurements) {
			c.Plate("row", 24).Observe("y", dist.Censored(dist.Normal(c.Sample("mu", dist.Normal(0, 2)), 1), 0, nil), d.Y)
		}, drey.Data{"y": columns["y"]}, short...))(t),
	} {
		fits[name] = succeeded(post.LOO(t.Context(), ""))(t)
	}
	const poisson, hurdle, censored = "y ~ 1; family poisson", "y ~ 1; family hurdle_lognormal", "t | cens(a) ~ 1; family exponential"
	for _, c := range [][3]string{
		{poisson, "y ~ 1", "y[0] by a probability (a discrete distribution), and the second by a density"},
		{poisson, "y ~ 1; family hurdle_poisson", ""},
		{poisson, hurdle, "y[1] by a probability (a discrete"},
		{poisson, "y | cens(a) ~ 1; family poisson", "not censored in the first, and censored above 1"},
		{"y ~ 1", hurdle, "the second by a probability (a point mass)"},
		{hurdle, "y | cens(zero) ~ 1", ""}, {hurdle, "tobit", ""}, {"tobit", "y ~ 1", "a point mass"},
		{"t ~ 1", "t ~ 1; family hurdle_lognormal", ""}, // no zeros
		{"share ~ 1; family zero_one_inflated_beta", "share ~ 1", "a point mass"},
		{censored, "t ~ 1", "t[1] is censored above 2 in the first, and not censored"},
		{censored, "t | cens(b) ~ 1", "different events"}, {censored, "t | cens(a) ~ 1", ""}, {censored, "t | cens(-a) ~ 1", "censored at or below 2"},
		{"y | weights(w) ~ 1", "y ~ 1", "y[1] has 2 in the first, and 1 in the second"},
		{"y | weights(w) ~ 1", "y | weights(w) ~ a", ""}, {"y | weights(one) ~ 1", "y ~ 1", ""},
		{"lpmf", "lpdf", "by a density"}, {"lpmf", poisson, ""}, {"lpdf", poisson, "by a density"},
		{"y ~ unstr(a, g)", "y ~ ar(a, g)", ""}, {"y ~ unstr(a, g)", "y ~ 1", "one leaves out whole groups of g"},
	} {
		for _, text := range c[:2] {
			if fits[text] == nil {
				fits[text] = succeeded(succeeded(drey.Formula(t.Context(), text, data, short...))(t).LOO(t.Context(), ""))(t)
			}
		}
		_, err := drey.Compare(map[string]*drey.LOO{"a": fits[c[0]], "b": fits[c[1]]})
		if (err == nil) != (c[2] == "") || err != nil && !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s against %s: %v, want %q", c[0], c[1], err, c[2])
		}
	}
}
