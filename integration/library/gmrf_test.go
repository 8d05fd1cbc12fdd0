package library

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/diag"
)

// TestFieldPredictions compares predictions for later, earlier and missing times and for an area without rows with the
// exact conditional distributions (pkg/gmrf/testdata/reference.py).
func TestFieldPredictions(t *testing.T) {
	var r struct {
		Fitted, New [][2]float64 // area and time
		Y           []float64
		Forecasts   map[string]struct {
			Mean, SD []float64
			Change   float64 // the standard deviation of the difference between the first two rows
		}
	}
	text, err := os.ReadFile("../../pkg/gmrf/testdata/reference.json")
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		t.Fatal(err)
	}
	table := func(rows [][2]float64) drey.Data {
		var area, time []float64
		for _, row := range rows {
			area, time = append(area, row[0]), append(time, 2000+row[1])
		}
		return drey.Data{"area": area, "t": time}
	}
	data := table(r.Fitted)
	data["y"] = r.Y
	const rest = " ~ constant(0.8); prior sigma ~ constant(0.3)\n" + `graph "g" "1,2\n1,3\n2,3\n3,5\n5,8\n6,7\n4"`
	for name, formula := range map[string]string{
		"bym2":               `car(area, "g"); prior rhocar ~ constant(0.7); prior sdcar`,
		"rw2":                `rw2(t); prior b ~ constant(0); prior sd_rw2(t)`,
		"ar1 by group":       `ar1(t, area); prior ar ~ constant(0.7); prior sd_iid(area):ar1(t)`,
		"type 4":             `car(area, "g", constr = FALSE):rw1(t, constr = FALSE); prior sd_car(area):rw1(t)`,
		"type 4 constrained": `car(area, "g"):rw1(t); prior sd_car(area):rw1(t)`,
	} {
		post, err := drey.Formula(t.Context(), "y ~ 0 + "+formula+rest, data, drey.Seed(testseed.Shift(1)), drey.Chains(2))
		if err != nil {
			t.Fatal(name, err)
		}
		var options []drey.Option
		if name == "ar1 by group" {
			options = append(options, drey.NewGroups())
		}
		predicted, err := post.PredictRows(t.Context(), table(r.New), options...)
		if err != nil {
			t.Fatal(name, err)
		}
		want := r.Forecasts[name]
		check := func(what string, draws [][]float64, mean, sd float64) {
			m, s := meanAndSD(draws)
			if !(math.Abs(m-mean) < 4.5*diag.MCSEMean(draws) && math.Abs(s-sd) < 4.5*diag.MCSESD(draws)) {
				t.Errorf("%s, %s: %.3f ± %.3f, want %.3f ± %.3f", name, what, m, s, mean, sd)
			}
		}
		for i, row := range r.New {
			check(fmt.Sprint(row), predicted.Draws("y").Chains(i), want.Mean[i], want.SD[i])
		}
		change := predicted.Draws("y").Chains(0)
		for c, second := range predicted.Draws("y").Chains(1) {
			for i := range second {
				change[c][i] -= second[i]
			}
		}
		check("the change between two rows", change, want.Mean[0]-want.Mean[1], want.Change)
	}
}

// TestFieldRecovery fits binary outcomes with a proper CAR field on a path, plus a latent AR(1) series. The rows are not
// in time order.
func TestFieldRecovery(t *testing.T) {
	const areas, days, rows = 30, 80, 1500
	const sdArea, sdDay, phi, slope = 0.7, 1.0, 0.8, 0.5
	random := rand.New(rand.NewPCG(1, 2))
	space, series, edges := make([]float64, areas), []float64{random.NormFloat64()}, ""
	for range 200 { // Gibbs sweeps at rho = 0.9
		for i := range space {
			left, right, degree := space[max(i-1, 1-i)], space[min(i+1, 2*areas-3-i)], 2.0
			if i == 0 || i == areas-1 {
				degree = 1
			}
			space[i] = 0.9*(left+right)/2 + random.NormFloat64()/math.Sqrt(degree)
		}
	}
	for i := 1; i < areas; i++ {
		edges += fmt.Sprintf("%d,%d\n", i-1, i)
	}
	for len(series) < days {
		series = append(series, phi*series[len(series)-1]+math.Sqrt(1-phi*phi)*random.NormFloat64())
	}
	var area, day, x, y []float64
	for range rows {
		a, d, z := random.IntN(areas), random.IntN(days), random.NormFloat64()
		p := 1 / (1 + math.Exp(-slope*z-sdArea*space[a]-sdDay*series[d]))
		area, day, x = append(area, float64(a)), append(day, float64(d)), append(x, z)
		y = append(y, math.Floor(random.Float64()+p))
	}
	formula := `y ~ x + car(area, "g", type = "proper") + ar1(day)` + "\ngraph \"g\" " + strconv.Quote(edges)
	post, err := drey.Formula(t.Context(), formula, drey.Data{"area": area, "day": day, "x": x, "y": y},
		drey.Seed(testseed.Shift(1)), drey.Chains(2), drey.Draws(300))
	if err != nil {
		t.Fatal(err)
	}
	for site, want := range map[string]float64{
		"x": slope, "sd_car(area)": sdArea, "rho_car(area)": 0.9, "sd_ar1(day)": sdDay, "phi_ar1(day)": phi,
	} {
		if mean, sd := meanAndSD(post.Draws(site).Chains()); !(math.Abs(mean-want) < 3*sd && sd < want/2) {
			t.Errorf("%s is %.2f ± %.2f, want %v", site, mean, sd, want)
		}
	}
}

// TestFieldForecast checks that a forecast follows the series' column, although another one increases with the rows.
func TestFieldForecast(t *testing.T) {
	data := drey.Data{"x": []float64{1, 2, 3, 4}, "year": []float64{2004, 2003, 2002, 2001}, "y": []float64{1, 3, 1, 3}}
	post, err := drey.Formula(t.Context(), "y ~ x + ar1(year)", data, drey.Seed(testseed.Shift(1)), drey.Chains(1), drey.Draws(10))
	if err != nil {
		t.Fatal(err)
	}
	forecast, err := post.Forecast(t.Context(), 2)
	if err != nil {
		t.Fatal(err)
	}
	table, err := forecast.PredictionTable(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if got := table.Column("year").Values; !slices.Equal(got, []float64{2005, 2006}) {
		t.Errorf("years %v, want 2005 and 2006", got)
	}
}
