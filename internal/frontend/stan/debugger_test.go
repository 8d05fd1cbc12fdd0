package stan

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

func debuggerOf(t *testing.T, text string, data model.Data) (*model.Model, *Debugger) {
	t.Helper()
	p, err := Read(text, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, d, err := p.New(model.F64, "m", data)
	if err != nil {
		t.Fatal(err)
	}
	return m, d
}

// printedAt returns what a program prints at a position, followed by its rejection.
func printedAt(t *testing.T, text string, data model.Data, position ...float64) string {
	t.Helper()
	m, d := debuggerOf(t, text, data)
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	f, read, err := d.Watch(&b.Manifest, true)
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(position)}, position)})
	if err != nil {
		t.Fatal(err)
	}
	printed, place, reason := read(out)
	return strings.Join(append(printed, place+": "+reason), "; ")
}

func TestPrintAndReject(t *testing.T) {
	const text = `parameters { real<lower=0> s; vector[2] x; }
model {
  print("s=", s, " ", x, [x', [1, 1.0 / 3]], (7, to_complex(s, 1)));
  for (i in 1:2) {
    print("i=", i);
    for (j in 1:2) if (x[j] > 0 || i == j) print(i * x[j]);
    if (x[i] > 5) reject("x[", i, "] is ", x[i]);
  }
  x ~ normal(0, s);
}
generated quantities { print("end ", s); }`
	for want, position := range map[string][]float64{
		"s=2 [3,-1][[3,-1],[1,0.333333]](7,(2,1)); i=1; 3; i=2; 6; -2; end 2; : ": {math.Ln2, 3, -1},
		"s=1 [6,7][[6,7],[1,0.333333]](7,(1,1)); i=1; 6; 7; line 7: x[1] is 6":    {0, 6, 7},
	} {
		if got := printedAt(t, text, nil, position...); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// TestPrintInLoops compares what vectorized loops and scans print with the same loops unrolled.
func TestPrintInLoops(t *testing.T) {
	defer func() { forceUnroll = false }()
	for _, body := range []string{
		`y[t] = a * y[t - 1] + 1; if (t % 3 == 0) print(t, ": ", y[t], a); if (y[t] > 1.9999) reject("at ", t, (y[t], t));`,
		`y[t] = a * t; if (t % 2 == 0) { print("even ", t); continue; } for (k in 1:(t % 3)) print(y[t], " ", k);`,
		`y[t] = a * t; for (k in 1:(3 + t % 4)) { print(t, " ", k, " ", y[t]); if (y[t] * k > 40) reject(k); } if (y[t] > 8) reject(t);`,
	} {
		text := "parameters { real a; } model { vector[20] y; y[1] = a; for (t in 2:20) { " + body + " } target += y; }"
		forceUnroll = false
		got := printedAt(t, text, nil, 0.5)
		forceUnroll = true
		if want := printedAt(t, text, nil, 0.5); got != want || strings.Count(got, ";") < 5 {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestLoopReport(t *testing.T) {
	_, d := debuggerOf(t, `transformed data { real c = 0; for (i in 1:5) c += i; } parameters { vector[30] z; }
model { vector[30] y = z; int n = 0;
  for (i in 1:30) z[i] ~ std_normal();
  for (t in 2:30) y[t] += sin(y[t - 1]);
  for (t in 2:4) { y[t] *= y[t - 1];
    for (k in 1:10) target += y[t] * z[k]; }
  while (n < 2) n += 1;
  while (n < z[1]) n += 1;
}`, nil)
	want := []string{
		"line 3: vectorised, 30 iterations",
		"line 4: sequential, compiled once, 29 iterations: its iterations depend on each other through y",
		"line 5: unrolled, 3 iterations: its iterations depend on each other through y",
		"line 6: vectorised, 30 iterations in 3 copies",
		"line 8: " + runsAsWhile,
	}
	if got := d.Loops(); !slices.Equal(got, want) {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
}

func TestPrintedBeforeError(t *testing.T) {
	const body = `{ vector[2] x; print(x, negative_infinity(), " ", positive_infinity()); x[3] = 1; }`
	for _, text := range []string{"transformed data " + body + " parameters { real a; }", "parameters { real a; } model " + body} {
		p, err := Read(text, nil)
		if err == nil {
			_, _, err = p.New(model.F64, "m", nil)
		}
		if err == nil || !strings.HasSuffix(err.Error(), "^\nLast printed:\n  [nan,nan]-inf inf") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
