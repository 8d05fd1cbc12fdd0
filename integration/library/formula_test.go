package library

import (
	"context"
	"encoding/json"
	"math"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/diag"
)

// TestFormulasOfBambi compares posteriors with those that Bambi drew with its own priors: internal/frontend/formula/testdata/bambi_numbers.py wrote them.
func TestFormulasOfBambi(t *testing.T) {
	var r struct {
		Data  drey.Data
		Cases []struct {
			Formula   string
			Posterior map[string][][4]float64 // mean and standard deviation, each with its error
		}
	}
	text, err := os.ReadFile("../../internal/frontend/formula/testdata/bambi.json")
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		t.Fatal(err)
	}
	const errors = 4.5 // of some 500 figures one is further off in one try of 300
	for _, c := range r.Cases {
		if c.Posterior == nil {
			continue
		}
		t.Run(c.Formula, func(t *testing.T) {
			post, err := drey.Formula(context.Background(), c.Formula+"; prior bambi", r.Data, drey.Seed(testseed.Shift(1)))
			if err != nil {
				t.Fatal(err)
			}
			worst := 0.0
			for site, elements := range c.Posterior {
				for k, want := range elements {
					draws := elementOf(post.Draws(site), k)
					mean, sd := meanAndSD(draws)
					off := max(math.Abs(mean-want[0])/math.Hypot(want[1], diag.MCSEMean(draws)), math.Abs(sd-want[2])/math.Hypot(want[3], diag.MCSESD(draws)))
					if worst = max(worst, off); !(off < errors) {
						t.Errorf("%s[%d] is %.4g ± %.4g, and %.4g ± %.4g in Bambi: %.1f Monte Carlo errors", site, k, mean, sd, want[0], want[2], off)
					}
				}
			}
			t.Logf("at most %.1f Monte Carlo errors off", worst)
		})
	}
}

// elementOf returns the draws of the k-th element of a site.
func elementOf(a drey.Array, k int) [][]float64 {
	position := append([]int(nil), a.Shape()[2:]...)
	for i := len(position) - 1; i >= 0; i-- {
		position[i], k = k%position[i], k/position[i]
	}
	return a.Chains(position...)
}

func meanAndSD(chains [][]float64) (mean, sd float64) {
	var n, sum, squares float64
	for _, chain := range chains {
		for _, x := range chain {
			n, sum, squares = n+1, sum+x, squares+x*x
		}
	}
	return sum / n, math.Sqrt((squares - sum*sum/n) / (n - 1))
}

// TestFormulaOfOtherRows: a class within a school is found by both names, weights are not needed, and a new class is drawn from the model.
func TestFormulaOfOtherRows(t *testing.T) {
	var school, class []string
	var y, w []float64
	marks := map[[2]string]float64{{"A", "1"}: 10, {"A", "2"}: 20, {"B", "1"}: 40, {"B", "3"}: 30}
	for i := range 40 {
		key := [][2]string{{"A", "1"}, {"A", "2"}, {"B", "1"}, {"B", "3"}}[i%4]
		school, class, y, w = append(school, key[0]), append(class, key[1]), append(y, marks[key]+float64(i/4%2)-0.5), append(w, 1)
	}
	ctx := context.Background()
	post, err := drey.Formula(ctx, "y | weights(w) ~ (1 | school:class)", drey.Data{"school": school, "class": class, "y": y, "w": w}, drey.Seed(testseed.Shift(1)))
	if err != nil {
		t.Fatal(err)
	}
	rows := drey.Data{"school": []string{"B", "A", "B"}, "class": []string{"1", "2", "2"}}
	if _, err := post.PredictRows(ctx, rows); err == nil {
		t.Error("B:2 is predicted without NewGroups")
	}
	predicted, err := post.PredictRows(ctx, rows, drey.NewGroups())
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []float64{40, 20} {
		if mean, sd := meanAndSD(predicted.Draws("y").Chains(i)); math.Abs(mean-want) > 0.1 || sd > 1 { // the errors have 0.5, a class's mean 0.16
			t.Errorf("row %d is %v ± %v, want %v", i, mean, sd, want)
		}
	}
	if _, sd := meanAndSD(predicted.Draws("y").Chains(2)); sd < 11 { // that of the four classes
		t.Errorf("a new class has the standard deviation %v", sd)
	}
}

// TestTermsInNewRows checks that some of the fitted rows, given as new ones, get the predictions that they had. Knots,
// breaks, means and levels would differ if they were computed from those rows alone.
func TestTermsInNewRows(t *testing.T) {
	all, some, picked := map[string][]float64{}, map[string][]float64{}, []int{17, 4, 9}
	for i := range 24 {
		x := float64(i)
		for name, v := range map[string]float64{"x": math.Sin(x), "z": 1 + x/7, "w": float64(i % 3), "g": float64(i % 4), "y": math.Cos(3 * x)} {
			all[name] = append(all[name], v)
		}
	}
	data, rows := drey.Data{}, drey.Data{}
	for name, column := range all {
		for _, i := range picked {
			some[name] = append(some[name], column[i])
		}
		data[name], rows[name] = column, some[name]
	}
	delete(rows, "y")
	post, err := drey.Formula(t.Context(), `y ~ cut(x, 3) + C(factor(w), poly) + scale(z, scale = FALSE) + ifelse(x > mean(x), log(z, 2), 0) +
		te(x, z, k = 3) + s(z, bs = "cc", k = 4) + (1 | gr(g, by = g > 1)); prior sigma ~ constant(1e-6)`,
		data, drey.Seed(testseed.Shift(1)), drey.Chains(1), drey.Warmup(5), drey.Draws(2))
	if err != nil {
		t.Fatal(err)
	}
	fitted, err := post.Predict(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	predicted, err := post.PredictRows(t.Context(), rows)
	if err != nil {
		t.Fatal(err)
	}
	for k, i := range picked {
		if got, want := predicted.Draws("y").Chains(k)[0][0], fitted.Draws("y").Chains(i)[0][0]; !(math.Abs(got-want) < 1e-5) {
			t.Errorf("row %d is predicted as %v, and as %v among the fitted rows", i, got, want)
		}
	}
}

// TestFormulaOfTable: the library reads a Delta table's current files, and its summary counts them.
func TestFormulaOfTable(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"_delta_log/00000000000000000000.json": {Data: []byte(`{"add": {"path": "1.csv"}} {"add": {"path": "2.csv"}}`)},

		"1.csv":   {Data: []byte("y,x\n2.1,1\n3.9,2\n6.2,3\n")},
		"2.csv":   {Data: []byte("y,x\n7.7,4\n10.3,5\n")},
		"old.csv": {Data: []byte("y,x\n-9.5,1\n")},
	})
	if err != nil {
		t.Fatal(err)
	}
	post, err := drey.Formula(t.Context(), "y ~ x", nil, drey.DataFile(dir), drey.Seed(1), drey.Warmup(100), drey.Draws(20))
	if err != nil {
		t.Fatal(err)
	}
	if text := post.Summary().String(); !strings.Contains(text, "\nData: 5 rows in 2 files.\n") {
		t.Error(text)
	}
}
