package cmdstan

import (
	"math"
	"slices"
	"strings"
	"testing"
)

func TestInitNames(t *testing.T) {
	f := newFolder(t, "", `parameters { vector[2] z; real sigma; tuple(real, real) t; complex c; } model { z ~ std_normal(); }`)
	for _, c := range []struct {
		init, want string
		fails      bool
	}{
		{`{"z": [1, 2], "t": {"1": 1, "2": 2}, "c": [1, 2]}`, "", false},
		{`{"z[1]": 1}`, `z[1] is a single element: give all of z under that name`, true},
		{`{"z.1": 1, "z.2": 2}`, `z.1 is a single element`, true},
		{`{"z": [1, 2], "z[1]": 3}`, "ignored: z[1]", false},
		{`{"sigm": 1, "lp__": 0}`, "sigm (is sigma meant?)", false},
	} {
		f.put("init.json", c.init)
		out, status := f.call("m", strings.Fields("init=@init.json output file=@o.csv sample num_samples=1 algorithm=fixed_param")...)
		if (status != 0) != c.fails || !strings.Contains(out, c.want) || c.want == "" && strings.Contains(out, "ignored") {
			t.Errorf("%s: status %d:\n%s", c.init, status, out)
		}
	}
}

// TestRejectedDraws: as in Stan, an invalid argument is reported, and all generated quantities of that draw are NaN.
func TestRejectedDraws(t *testing.T) {
	f := newFolder(t, "", "parameters { real x; } model { x ~ std_normal(); }\n"+
		"generated quantities { real twice = 2 * x;\n real y = normal_rng(0, x); }")
	out := f.must("m", strings.Fields("random seed=1 output file=@o.csv sample num_warmup=50 num_samples=50")...)
	if strings.Count(out, "Exception: normal_rng: the second argument must be positive and finite (line 3)") != 1 {
		t.Errorf("it says:\n%s", out)
	}
	draws, rejected := f.table("o.csv"), 0
	x := slices.Index(draws.names, "x")
	for _, row := range draws.rows {
		if math.IsNaN(row[x+1]) != (row[x] < 0) || math.IsNaN(row[x+2]) != (row[x] < 0) {
			t.Errorf("x, twice and y are %v", row[x:])
		}
		if row[x] < 0 {
			rejected++
		}
	}
	if rejected == 0 || rejected == len(draws.rows) {
		t.Errorf("%d of %d draws are rejected", rejected, len(draws.rows))
	}
}
