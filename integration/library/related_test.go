package library

import (
	"math"
	"strconv"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/diag"
)

// TestRelatedPredictions compares predictions from gr(cov = A) with the exact conditional distribution of a Gaussian
// vector, for fitted levels and for one without rows. Two rows have the covariance A[g, h]·(1, x)Σ(1, x')ᵀ, plus σ².
func TestRelatedPredictions(t *testing.T) {
	const matrix = ",d,a,c,b\nd,1,0.2,0.2,0.2\na,0.2,2,0.5,1.2\nc,0.2,0.5,1.5,0.5\nb,0.2,1.2,0.5,1\n"
	a := [][]float64{{2, 1.2, 0.5, 0.2}, {1.2, 1, 0.5, 0.2}, {0.5, 0.5, 1.5, 0.2}, {0.2, 0.2, 0.2, 1}}
	const fitted, sd, sigma = 5, 0.8, 0.3
	g, x := []string{"d", "b", "c", "b", "d", "a", "b", "c"}, []float64{0, 1, -1, 2, 1.5, 1, -2, 2}
	y := []float64{-1, 2, 0.5, 2.5, -0.3}
	const rest = "; prior sd ~ Uniform(0.7999, 0.8001); prior sigma ~ constant(0.3)\nmatrix \"A.csv\" "
	for term, slope := range map[string]float64{"1 |": 0, "1 + x ||": 1} {
		cov, mean := make([][]float64, len(g)), make([]float64, len(g))
		for i := range g {
			for j := range g {
				cov[i] = append(cov[i], sd*sd*a[g[i][0]-'a'][g[j][0]-'a']*(1+slope*x[i]*x[j]))
			}
			cov[i][i] += sigma * sigma
		}
		for k := range fitted { // conditions the later rows on row k
			for i := k + 1; i < len(g); i++ {
				gain := cov[i][k] / cov[k][k]
				mean[i] += gain * (y[k] - mean[k])
				for j := range g {
					cov[i][j] -= gain * cov[k][j]
				}
			}
		}
		post, err := drey.Formula(t.Context(), "y ~ 0 + ("+term+" gr(g, cov = A))"+rest+strconv.Quote(matrix),
			drey.Data{"g": g[:fitted], "x": x[:fitted], "y": y}, drey.Seed(testseed.Shift(1)), drey.Chains(2))
		if err != nil {
			t.Fatal(term, err)
		}
		predicted, err := post.PredictRows(t.Context(), drey.Data{"g": g[fitted:], "x": x[fitted:]}, drey.NewGroups())
		if err != nil {
			t.Fatal(term, err)
		}
		for i := fitted; i < len(g); i++ {
			draws := predicted.Draws("y").Chains(i - fitted)
			m, s := meanAndSD(draws)
			if want := math.Sqrt(cov[i][i]); !(math.Abs(m-mean[i]) < 4.5*diag.MCSEMean(draws) && math.Abs(s-want) < 4.5*diag.MCSESD(draws)) {
				t.Errorf("%s %s: %.3f ± %.3f, want %.3f ± %.3f", term, g[i], m, s, mean[i], want)
			}
		}
	}
}
