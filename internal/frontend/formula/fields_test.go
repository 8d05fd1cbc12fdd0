package formula

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// withGraph is the line of a stored formula that stands for an adjacency file of few's column three.
const withGraph = "\n" + `graph "map" "from,to\na,b\nb,c\nc,d\ne,\n"`

// fieldFormulas are formulas for few, with their dimensions and the sites that are not auxiliary.
var fieldFormulas = [][2]string{
	{`y ~ car(three, "map")`, "sd_car(three) rho_car(three) car(three)[three]"},
	{`y ~ car("map", gr = three, type = "esicar"); prior sdcar ~ Exponential(1)`, "sd_car(three) car(three)[three]"},
	{`y ~ car(M = "map", three, type = proper); prior rhocar ~ constant(0.9)`, "sd_car(three) car(three)[three]"},
	{`y ~ rw2(y2); family poisson`, "sd_rw2(y2) slope_rw2(y2) rw2(y2)[y2_step]"},
	{`y ~ x + rw2(x)`, "sd_rw2(x) rw2(x)[x_step]"},
	{`y ~ ar1(x, g); prior ar ~ Normal(0, 1)`, "sd_iid(g):ar1(x) phi_iid(g):ar1(x) iid(g):ar1(x)[g,x_step]"},
	{`y ~ rw1(three)` + ordered, "sd_rw1(three) rw1(three)[three]"},
	{`y ~ 1; sigma ~ rw1(price)`, "sd_sigma_rw1(price) sigma_rw1(price)[price_step]"},
	{`y ~ rw1(x) * car(three, "map")`, "sd_rw1(x) rw1(x)[x_step] sd_car(three) rho_car(three) car(three)[three] " +
		"sd_car(three):rw1(x) car(three):rw1(x)[three,x_step]"},
	{`y ~ rw1(x, step = 2) + iid(x):car(three, "map", constr = TRUE)`,
		"sd_rw1(x) rw1(x)[x_step] sd_car(three):iid(x) car(three):iid(x)[three,x_by_1_step]"},
	{`y ~ iid(g):iid(three)`, "sd_iid(g):iid(three) iid(g):iid(three)[g,three]"},
}

func fewWithTimes() model.Data {
	data := few()
	data["y2"] = []float64{2000, 2005, 2020, 2005}
	return data
}

func manifestOf(t *testing.T, text string, data model.Data) model.Manifest {
	t.Helper()
	f, err := Read(text)
	if err != nil {
		t.Fatal(err)
	}
	m, err := f.New(model.F64, "m", data)
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil || b.Manifest.Unavailable != nil {
		t.Fatal(text, err, b.Manifest.Unavailable)
	}
	return b.Manifest
}

func TestFieldSites(t *testing.T) {
	for _, c := range fieldFormulas {
		m := manifestOf(t, c[0]+withGraph, fewWithTimes())
		var got []string
		for _, s := range m.Sites {
			if s.Kind == model.Auxiliary || !strings.Contains(s.Name, "(") {
				continue
			}
			if got = append(got, s.Name); len(s.Dims) > 0 {
				got[len(got)-1] += "[" + strings.Join(s.Dims, ",") + "]"
			}
		}
		if strings.Join(got, " ") != c[1] {
			t.Errorf("%s: sites %v, want %s", c[0], got, c[1])
		}
		if strings.Contains(c[0], "map") && !slices.Equal(m.Coords["three"], []string{"a", "b", "c", "d", "e"}) {
			t.Errorf("%s: areas %v", c[0], m.Coords["three"])
		}
	}
}

// TestFieldLikelihood checks that each row gets the value of its own area and time.
func TestFieldLikelihood(t *testing.T) {
	u, v := []float64{0.3, -1, 2, 0.7, -0.4}, []float64{1, 0.5, -0.5, 0, 2}
	walk := []float64{1, -2, 0, 3} // its mean is 0.5, and its slope 0.8
	values := at{
		"sd_car(three)": {2}, "rho_car(three)": {0.36}, "car(three)": u, "car(three)_iid": v,
		"sd_rw2(x)": {3}, "slope_rw2(x)": {-1}, "rw2(x)": walk,
	}
	want := 0.0
	for i := range y {
		space := 2 * (0.6*(u[three[i]]-0.5) + 0.8*v[three[i]])
		want += normal(y[i], space+3*(walk[int(x[i])]-0.5-0.8*(x[i]-1.5))-(x[i]-1.5), 1)
	}
	for _, order := range []string{"", "; levels three = c|a|b"} {
		got := densities(t, `y ~ 0 + car(three, "map") + rw2(x); prior sigma ~ constant(1)`+order+withGraph, few(), values)
		if math.Abs(got["y"]-want) > 1e-10 {
			t.Errorf("%q: log likelihood %v, want %v", order, got["y"], want)
		}
	}
}

func TestFieldConstraints(t *testing.T) {
	data := model.Data{}
	var g, time, short []float64
	for i := range maxConstrained + 1 {
		g, time, short = append(g, float64(i)), append(time, float64(i)), append(short, float64(i%maxConstrained))
	}
	data["y"], data["g"], data["t"], data["short"] = g, g, time, short
	for formula, want := range map[string][2]bool{ // anchored, and with a note
		"rw1(t)": {}, "rw1(short):iid(g)": {}, "rw1(t, constr = TRUE):iid(g)": {}, "ar1(t):iid(g)": {}, "ar1(t, g)": {},
		"rw1(t):iid(g)": {true, true}, "rw1(short, g)": {true}, "rw2(t, constr = FALSE)": {true},
	} {
		_, b := built(t, "y ~ "+formula, data)
		if got := [2]bool{strings.Contains(b.source(), "Anchored"), len(b.notes) > 0}; got != want {
			t.Errorf("%s: notes %q for\n%s", formula, b.notes, b.source())
		}
	}
}

func TestTimeSteps(t *testing.T) {
	for want, times := range map[string]any{
		"1990 1995 2000 2005 2010":                    []float64{2010, 1990, 2000, 2005},
		"0 2 4 6 8 10":                                []float64{0, 4, 10, 10},
		"0.1 0.2 0.3 0.4 0.5":                         []float64{0.1, 0.2, 0.3, 0.5},
		"2023-12 2024-01 2024-02 2024-03 2024-04":     []string{"2023-12-31", "2024-02-29", "2024-03-31", "2024-04-30"},
		"2023-01 2023-04 2023-07 2023-10":             []string{"2023-01-01", "2023-04-01", "2023-10-01", "2023-10-01"},
		"2024-01-01 2024-01-29 2024-02-26 2024-03-25": []string{"2024-01-01", "2024-01-29", "2024-02-26", "2024-03-25"},
		"2023Q4 2024Q1 2024Q2":                        []string{"2024Q2", "2024Q1", "2023Q4", "2024Q1"},
	} {
		m := manifestOf(t, "y ~ rw1(t)", model.Data{"y": y, "t": times})
		if got := strings.Join(m.Coords[m.Site("rw1(t)").Dims[0]], " "); got != want {
			t.Errorf("%v: steps %s, want %s", times, got, want)
		}
	}
}

func TestFieldErrors(t *testing.T) {
	data := few()
	data["code"], data["uneven"] = []float64{202311, 202312, 202401, 202402}, []float64{0, 1, math.E, math.Pi}
	data["rare"] = []float64{0, 1, 2, 1e6}
	for text, want := range map[string]string{
		`y ~ car(W, gr = three)`:               "adjacency file in quotes",
		`y ~ car(three, "nowhere.csv")`:        "cannot read the adjacency file nowhere.csv",
		`y ~ car(three, "map", type = "sar")`:  "unknown type sar",
		`y ~ car(side, "map")`:                 "side has 3 areas that map lacks: left, none, right",
		`y ~ car(three, "map"):x`:              "write iid(x)",
		`y ~ car(three, "map"):rw1(x, g)`:      "has two factors",
		`y ~ rw1(x):rw1(price)`:                "cannot interact",
		`y ~ log(rw1(x))`:                      "rw1() must be a term of its own",
		`y ~ (rw1(x) | g)`:                     "only ordinary terms",
		`y ~ rw1(same)`:                        "needs 2 distinct values of same",
		`y ~ rw2(g)`:                           "needs 3 distinct values of g",
		`y ~ rw1(side)`:                        "needs the order of the levels",
		`y ~ rw1(code)`:                        "jump at the end of a year",
		`y ~ rw1(uneven)`:                      "rw1(uneven, step = 1) rounds",
		`y ~ rw1(rare)`:                        "would have 1000001 steps",
		`y ~ rw2(x, step = 5)`:                 "would have 2 steps",
		`y ~ rw1(x, step = 0)`:                 "step is 0",
		`y ~ rw1(x, 2)`:                        "groups are a column or a:b",
		`y ~ ar1(x); prior ar ~ constant(1)`:   "between -1 and 1",
		`y ~ ar(y); family poisson`:            "ar1() is a latent series",
		"y ~ x\n" + `graph "broken" "from,to"`: "copy of broken: no two areas",
	} {
		f, err := Read(text + withGraph)
		if err == nil {
			_, err = f.New(model.F64, "m", data)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", text, err, want)
		}
	}
}

// TestStoredGraph checks that a run's formula needs no adjacency file, and never reads one.
func TestStoredGraph(t *testing.T) {
	path := filepath.Join(t.TempDir(), "map.gal")
	if err := os.WriteFile(path, []byte("4\na 1\nb\nb 2\na c\nc 1\nb\nd;\"# 0\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	text := "y ~ car(three, '" + path + "')"
	if _, err := ReadStored(text); err == nil {
		t.Error("a stored formula read a file")
	}
	f, err := Read(text)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	stored, err := ReadStored(f.Stored())
	if err != nil || stored.Stored() != f.Stored() {
		t.Fatalf("%v, from\n%s", err, f.Stored())
	}
	m, err := stored.New(model.F64, "m", few())
	if err != nil {
		t.Fatal(err)
	}
	if want := `has 4 areas: 1 without rows (d;"#), 1 island`; len(m.Notes) != 1 || !strings.HasSuffix(m.Notes[0], want) {
		t.Errorf("notes %q, want %q", m.Notes, want)
	}
	if _, err := m.WithRows(model.Data{"three": []string{"d;\"#"}}, false); err != nil {
		t.Errorf("an area without rows: %v", err)
	}
	if _, err := m.WithRows(model.Data{"three": []string{"z"}}, true); err == nil || !strings.Contains(err.Error(), "lacks: z") {
		t.Errorf("an area outside the graph: %v", err)
	}
}
