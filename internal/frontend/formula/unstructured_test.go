package formula

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// logNormal3 is the log density of a centred normal vector of up to three elements, by Cramer's rule.
func logNormal3(e []float64, covariance func(i, j int) float64) float64 {
	det := func(extra float64) float64 { // of the covariance plus extra·eeᵀ, padded with the identity
		a := [3][3]float64{{1, 0, 0}, {0, 1, 0}, {0, 0, 1}}
		for i := range e {
			for j := range e {
				a[i][j] = covariance(i, j) + extra*e[i]*e[j]
			}
		}
		return a[0][0]*(a[1][1]*a[2][2]-a[1][2]*a[2][1]) - a[0][1]*(a[1][0]*a[2][2]-a[1][2]*a[2][0]) + a[0][2]*(a[1][0]*a[2][1]-a[1][1]*a[2][0])
	}
	return -(float64(len(e))*math.Log(2*math.Pi) + math.Log(det(0)) + det(1)/det(0) - 1) / 2 // the matrix determinant lemma
}

// TestUnstructuredDensity compares the likelihood with the marginal normal density of each group's own time points.
func TestUnstructuredDensity(t *testing.T) {
	factor := []float64{1, 0, 0, 0.6, 0.8, 0, -0.48, 0.64, 0.6}
	correlations, sigma := [3][3]float64{{1, 0.6, -0.48}, {0.6, 1, 0.224}, {-0.48, 0.224, 1}}, []float64{0.5, 2, 3}
	for _, design := range []string{"012", "012 01 0 210", "02 12 012 2", "012 02 20 1 01 21 02 2 0 12", "0 1 2"} { // the times of each group
		var y, time, group []float64
		want := 0.0
		for g, times := range strings.Fields(design) {
			first := len(y)
			for _, c := range times {
				y, time, group = append(y, math.Sin(float64(3*len(y)+1))), append(time, float64(c-'0')), append(group, float64(-g))
			}
			want += logNormal3(y[first:], func(i, j int) float64 {
				a, b := int(time[first+i]), int(time[first+j])
				return sigma[a] * sigma[b] * correlations[a][b]
			})
		}
		for _, column := range [][]float64{y, time, group} { // interleaves the groups
			slices.Reverse(column[1:])
		}
		data := model.Data{"y": y, "t": time, "g": group}
		for text, values := range map[string]at{
			"y ~ 0 + unstr(t, g)": {"cortime_factor": factor, "sigma": sigma},
			"y ~ 0 + unstr(gr = g, time = factor(t)); sigma ~ 0 + factor(t); prior sigma_t ~ Normal(0, 1)": {
				"cortime_factor": factor, "sigma_t": {math.Log(0.5), math.Log(2), math.Log(3)},
			},
		} {
			if got := densities(t, text+"; prior cortime ~ LKJ(1)", data, values)["y"]; !(math.Abs(got-want) < 1e-9) {
				t.Errorf("%s with the times %s: log likelihood %v, want %v", text, design, got, want)
			}
		}
	}
}

func TestUnstructuredNotesAndErrors(t *testing.T) {
	for text, want := range map[string]string{
		"y ~ unstr(three, g)":                            "a sigma for each level of three; add sigma ~ 1",
		"y ~ unstr(three, g); sigma ~ 1":                 `both three = "a" and "b", so`,
		"y ~ unstr(g, three); prior sigma ~ constant(1)": "",
		"y ~ unstr(three)":                               "as in unstr(visit, patient)",
		"y ~ unstr(one, g)":                              "one has 1 time point, but unstr() takes 2 to 30",
		"y ~ unstr(g, one)":                              `row 3 is the second with one = "a" and g = "a"`,
		"y ~ unstr(three, g); family poisson":            "a single gaussian response",
		"y ~ unstr(three, g) + ar(y)":                    "only one autocorrelation term",
		"y ~ us(three | g)":                              "unstr(time, group)",
	} {
		f, err := Read(text)
		var m *model.Model
		if err == nil {
			m, err = f.New(model.F64, "m", few())
		}
		got := ""
		if err != nil {
			got = err.Error()
		} else {
			got = strings.Join(m.Notes, "\n")
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}
