package special_test

import (
	"compress/gzip"
	"encoding/json"
	"math"
	"os"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// read decodes a compressed file of testdata.
func read(t *testing.T, name string, into any) {
	t.Helper()
	f, err := os.Open("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.NewDecoder(z).Decode(into); err != nil {
		t.Fatal(err)
	}
}

// published has the values of a function, each behind its arguments, from testdata/special_functions.json.gz.
func published(t *testing.T, function string) [][]float64 {
	t.Helper()
	var file struct {
		Functions map[string]struct{ Points [][]float64 }
	}
	read(t, "special_functions.json.gz", &file)
	return file.Functions[function].Points
}

type values = []tensor.Value

// column returns column i of rows.
func column(rows [][]float64, i int) []float64 {
	out := make([]float64, len(rows))
	for k, row := range rows {
		out[k] = row[i]
	}
	return out
}

// evaluate runs fn on vectors and returns its results, and for each the derivatives by each argument.
func evaluate(t *testing.T, args [][]float64, fn func(values) values) (out [][]float64, slopes [][][]float64) {
	t.Helper()
	var params []tensor.Param
	var in []*tensor.Array
	var wrt []int
	for i, a := range args {
		params = append(params, tensor.Param{DType: tensor.F64, Shape: []int{len(a)}})
		in = append(in, tensor.ArrayOf(tensor.F64, []int{len(a)}, a))
		wrt = append(wrt, i)
	}
	for k := 0; k == 0 || k < len(out); k++ {
		f, err := tensor.Trace("special", tensor.F64, params, func(a values) values {
			r := fn(a)
			return append(values{r[k].Sum()}, r...)
		})
		if err == nil {
			f, err = grad.ValueAndGrad(f, wrt...)
		}
		if err != nil {
			t.Fatal(err)
		}
		res, err := eval.Run(f, in)
		if err != nil {
			t.Fatal(err)
		}
		n := len(res) - 1 - len(args)
		var by [][]float64
		for _, r := range res[1+n:] {
			by = append(by, r.Float64s())
		}
		slopes = append(slopes, by)
		if k == 0 {
			for _, r := range res[1 : 1+n] {
				out = append(out, r.Float64s())
			}
		}
	}
	return out, slopes
}

// ulps returns |got-want| in units of the last place of want, over what a relative change of the arguments by one such unit
// changes want by, where that is more.
func ulps(got, want, condition float64) float64 {
	if got == want {
		return 0
	}
	return math.Abs(got-want) / (0x1p-52 * math.Max(math.Abs(want), condition))
}

// TestQuantiles compares with published values: the distance counts in changes of the probability by one unit of its last place.
func TestQuantiles(t *testing.T) {
	for name, fn := range map[string]func(a values) values{
		"gammaincinv": func(a values) values { return values{special.GammaQuantile(a[0], a[1].Log(), a[1].Neg().Log1p())} },
		"betaincinv": func(a values) values {
			x, _ := special.BetaQuantile(a[0], a[1], a[2].Log(), a[2].Neg().Log1p())
			return values{x}
		},
	} {
		rows := published(t, name)
		n := len(rows[0]) - 1
		args := make([][]float64, n)
		for i := range args {
			args[i] = column(rows, i)
		}
		got, slopes := evaluate(t, args, fn)
		worst := 0.0
		for k, row := range rows {
			q := row[n-1]
			u := ulps(got[0][k], row[n], math.Max(q, 1-q)*math.Abs(slopes[0][n-1][k]))
			worst = max(worst, u)
			if !(u <= 16) {
				t.Errorf("%s(%v) = %v, want %v: %.0f ulp", name, row[:n], got[0][k], row[n], u)
			}
		}
		t.Logf("%s: %d rows, %.1f ulp", name, len(rows), worst)
	}
}

// TestPublished compares with published values of the functions themselves.
func TestPublished(t *testing.T) {
	for name, fn := range map[string]func(a values) values{
		"i0e":       func(a values) values { return values{special.LogBesselIe(tensor.Lift(0.0), a[0]).Exp()} },
		"owens_t":   func(a values) values { return values{special.OwensT(a[0], a[1])} },
		"gammainc":  func(a values) values { p, _ := special.LogGammaPQ(a[0], a[1]); return values{p.Exp()} },
		"gammaincc": func(a values) values { _, q := special.LogGammaPQ(a[0], a[1]); return values{q.Exp()} },
		"betainc": func(a values) values {
			p, _ := special.LogBetaPQ(a[0], a[1], a[2], a[2].Neg().Add(1.0))
			return values{p.Exp()}
		},
	} {
		rows := slices.DeleteFunc(published(t, name), func(row []float64) bool { // arguments that LogBesselIe is not for
			return name == "i0e" && !(row[0] > 0 && row[0] <= 1e6)
		})
		n := len(rows[0]) - 1
		args := make([][]float64, n)
		for i := range args {
			args[i] = column(rows, i)
		}
		got, slopes := evaluate(t, args, fn)
		worst := 0.0
		for k, row := range rows {
			condition := math.Abs(math.Log(math.Abs(row[n])) * row[n]) // of exp
			for i := range n {
				condition += math.Abs(row[i] * slopes[0][i][k])
			}
			u := ulps(got[0][k], row[n], condition)
			worst = max(worst, u)
			if !(u <= 16) {
				t.Errorf("%s(%v) = %v, want %v: %.0f ulp", name, row[:n], got[0][k], row[n], u)
			}
		}
		t.Logf("%s: %d rows, %.1f ulp", name, len(rows), worst)
	}
}

func TestIncompleteFunctions(t *testing.T) {
	for name, fn := range map[string]func(a values) values{
		"gamma": func(a values) values { p, q := special.LogGammaPQ(a[0], a[1]); return values{p, q} },
		"beta": func(a values) values {
			p, q := special.LogBetaPQ(a[0], a[1], a[2], a[2].Neg().Add(1.0))
			return values{p, q}
		},
	} {
		t.Run(name, func(t *testing.T) {
			var file struct{ Gamma, Beta [][]float64 }
			read(t, "incomplete.json.gz", &file)
			rows := map[string][][]float64{"gamma": file.Gamma, "beta": file.Beta}[name]
			n := (len(rows[0]) - 2) / 3
			args := make([][]float64, n)
			for i := range args {
				args[i] = column(rows, i)
			}
			got, slopes := evaluate(t, args, fn)
			worst, steepest := 0.0, 0.0
			for k, row := range rows {
				both := 0.0 // what a relative change of the arguments changes the logarithms by: derivatives change as much, relatively
				for i, slope := range row[n+2:] {
					both = max(both, math.Abs(slope*row[i/2]))
				}
				for r := range 2 {
					condition := 0.0
					for i := range n {
						condition += math.Abs(row[i] * row[n+2+2*i+r])
					}
					u := ulps(got[r][k], row[n+r], condition)
					worst = max(worst, u)
					if !(u <= 16) {
						t.Errorf("%v: logarithm %d is %v, want %v: %.0f ulp", row[:n], r, got[r][k], row[n+r], u)
					}
					for i := range n {
						g, want := slopes[r][i][k], row[n+2+2*i+r]
						e := math.Abs(g-want) / math.Max(math.Abs(want), 1e-300)
						e /= 0x1p-52 * max(1, both)
						steepest = max(steepest, e)
						if !(e <= 16) {
							t.Errorf("%v: derivative of %d by argument %d is %v, want %v %.0f ulp", row[:n], r, i, g, want, e)
						}
					}
				}
			}
			t.Logf("%d rows: %.1f ulp; derivatives %.1f ulp", len(rows), worst, steepest)
		})
	}
}
