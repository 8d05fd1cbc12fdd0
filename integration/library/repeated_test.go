package library

import (
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/diag"
)

// trialData has 120 patients at four visits with dropout and gaps, and the estimates of nlme::gls.
const trialData = "../../internal/frontend/formula/testdata/unstr/"

// TestUnstructuredOfGLS compares unstr() with gls(correlation = corSymm(), weights = varIdent()), and checks that its
// observations are the patients.
func TestUnstructuredOfGLS(t *testing.T) {
	data := succeeded(drey.ParseData("trial.csv", succeeded(os.ReadFile(trialData+"trial.csv"))(t)))(t)
	post := succeeded(drey.Formula(t.Context(), "y ~ arm*visit + unstr(visit, patient)", data, drey.Seed(testseed.Shift(1)), drey.Chains(2), drey.Draws(500)))(t)
	lines := strings.Fields(string(succeeded(os.ReadFile(trialData + "gls.csv"))(t)))
	lines = lines[len(lines)-8:]
	for i, site := range strings.Fields("Intercept arm visit visit visit arm:visit arm:visit arm:visit") {
		cells := strings.Split(lines[i], ",")
		want, se := succeeded(strconv.ParseFloat(cells[1], 64))(t), succeeded(strconv.ParseFloat(cells[2], 64))(t)
		got := diag.Summarise(elementOf(post.Draws(site), max(i-2, 0)%3), 0.9)
		// gls takes the covariance as known. In a run of 10,000 draws, the posterior is up to 10 % wider.
		least, most := se-4*got.MCSESD, 1.1*se+4*got.MCSESD
		if !(math.Abs(got.Mean-want) < se/3 && least < got.SD && got.SD < most) {
			t.Errorf("%s is %.3f ± %.3f, and %.3f ± %.3f in gls", cells[0], got.Mean, got.SD, want, se)
		}
	}
	loo := succeeded(post.LOO(t.Context(), ""))(t)
	folds := succeeded(post.KFold(t.Context(), drey.KFoldOptions{By: "patient", Folds: 2}))(t)
	// Fitting p parameters to half of the data costs p/2 more than fitting them to all, with a noise of about √(2p).
	loss, p := loo.ELPD-folds.ELPD, loo.EffectiveParameters
	if n := len(loo.Observations); n < 115 || n > 120 || len(folds.Observations) != n || math.Abs(p-18) > 5 || math.Abs(loss-p/2) > 3*math.Sqrt(2*p) {
		t.Errorf("want a term for each patient, and 18 parameters:\n%s\n%s", loo, folds)
	}
	means := succeeded(post.Effects(t.Context(), "arm", drey.EffectOptions{MarginalMeans: true}))(t)
	if notes := strings.Join(means.Notes, " "); !strings.Contains(notes, "the levels of visit.") {
		t.Errorf("the reference grid should have only visit: %s", notes)
	}
}

// TestUnstructuredHighCorrelations checks that the default prior leaves the intervals of complete data alone. Their
// REML estimates are those of t tests.
func TestUnstructuredHighCorrelations(t *testing.T) {
	const patients, visits = 60, 7
	random := rand.New(rand.NewPCG(1, 2))
	var y, visit, patient []float64
	first, change := make([]float64, patients), make([]float64, patients)
	for i := range patients {
		level := 4 * random.NormFloat64()
		for k := range visits {
			y, visit, patient = append(y, level+random.NormFloat64()), append(visit, float64(k)), append(patient, float64(i))
		}
		first[i], change[i] = y[i*visits], y[i*visits+1]-y[i*visits]
	}
	data := drey.Data{"y": y, "visit": visit, "patient": patient}
	post := succeeded(drey.Formula(t.Context(), "y ~ factor(visit) + unstr(visit, patient)", data, drey.Seed(testseed.Shift(1)), drey.Chains(2)))(t)
	for site, values := range map[string][]float64{"Intercept": first, "visit": change} {
		_, sd := meanAndSD(elementOf(post.Draws(site), 0))
		if _, want := meanAndSD([][]float64{values}); math.Abs(sd*math.Sqrt(patients)/want-1) > 0.15 {
			t.Errorf("%s has the sd %.3f, and the standard error %.3f", site, sd, want/math.Sqrt(patients))
		}
	}
}

// TestExpectedGivenResiduals compares expected values and predictions of a new row with its conditional distribution,
// computed from the draws.
func TestExpectedGivenResiduals(t *testing.T) {
	var y, time, group []float64
	for i := range 60 { // group 0 lacks the second of three times, and the last group the third
		if g, k := i/3, i%3; i != 1 && i != 59 {
			y, time, group = append(y, 3*math.Cos(float64(g*g))+math.Sin(float64(i*i))), append(time, float64(k)), append(group, float64(g))
		}
	}
	row, n := make([]float64, len(y)), len(y)
	for i := range row {
		row[i] = float64(i)
	}
	fits := map[string]*drey.Posterior{}
	type draw func(site string, element int) float64
	ar := func(at draw) (mean, sd float64) { return at("ar", 0) * y[n-1], at("sigma", 0) }
	given := func(at draw, r12, r13, r23 float64, sigmas [3]int, y1, y2 float64) (mean, sd float64) { // the third, given two
		b1, b2 := (r13-r12*r23)/(1-r12*r12), (r23-r12*r13)/(1-r12*r12)
		s := at("sigma", sigmas[2])
		return s * (b1*y1/at("sigma", sigmas[0]) + b2*y2/at("sigma", sigmas[1])), s * math.Sqrt(1-b1*r13-b2*r23)
	}
	for _, c := range []struct {
		term    string
		t, g    float64
		moments func(draw) (mean, sd float64)
	}{
		{"ar(row)", 2, 19, ar}, {"ar(t, g)", 2, 19, ar},
		{"ma(t, g)", 2, 19, func(at draw) (float64, float64) { return at("ma", 0) * (y[n-1] - at("ma", 0)*y[n-2]), at("sigma", 0) }},
		{"unstr(t, g)", 2, 19, func(at draw) (float64, float64) {
			return given(at, at("cortime", 0), at("cortime", 1), at("cortime", 2), [3]int{0, 1, 2}, y[n-2], y[n-1])
		}},
		{"unstr(t, g)", 1, 0, func(at draw) (float64, float64) {
			return given(at, at("cortime", 1), at("cortime", 0), at("cortime", 2), [3]int{0, 2, 1}, y[0], y[1])
		}},
		{"unstr(t, g)", 1, 99, func(at draw) (float64, float64) { return 0, at("sigma", 1) }}, // a new group
		{"unstr(t, g)", 1, 5, func(at draw) (float64, float64) { return 0, at("sigma", 1) }},  // a replicate
	} {
		const draws = 400
		data := drey.Data{"y": y, "t": time, "g": group, "row": row}
		if fits[c.term] == nil {
			fits[c.term] = succeeded(drey.Formula(t.Context(), "y ~ 0 + "+c.term, data, drey.Seed(testseed.Shift(1)), drey.Chains(1), drey.Draws(draws)))(t)
		}
		post := fits[c.term]
		o := drey.PredictionOptions{Data: drey.Data{"t": []float64{c.t}, "g": []float64{c.g}, "row": []float64{float64(n)}}, NewGroups: true}
		predicted := succeeded(post.PredictWith(t.Context(), o))(t).Draws("y").Chains(0)[0]
		o.Expected = true
		expected := succeeded(post.PredictWith(t.Context(), o))(t).Draws("y_expected").Chains(0)[0]
		for i := range draws {
			mean, sd := c.moments(func(site string, k int) float64 { return elementOf(post.Draws(site), k)[0][i] })
			if predicted[i] = (predicted[i] - mean) / sd; !(math.Abs(expected[i]-mean) < 1e-9) {
				t.Fatalf("%s at time %v of group %v: draw %d expects %v, want %v", c.term, c.t, c.g, i, expected[i], mean)
			}
		}
		if mean, sd := meanAndSD([][]float64{predicted}); math.Abs(mean) > 4/math.Sqrt(draws) || math.Abs(sd-1) > 4/math.Sqrt(2*draws) {
			t.Errorf("%s at time %v of group %v: the standardised predictions are %.2f ± %.2f", c.term, c.t, c.g, mean, sd)
		}
	}
}
