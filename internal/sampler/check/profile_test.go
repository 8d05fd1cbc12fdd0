package check_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// nominalCost stands in for a clock: an element of a special function costs 100, any other 1, and a While runs 2,000 times.
func nominalCost(r *tensor.Region) (cost float64) {
	for _, n := range r.Nodes {
		repeats := tensor.NumElements(n.Shape)
		switch n.Op {
		case tensor.OpSin, tensor.OpCos, tensor.OpTanh, tensor.OpExp, tensor.OpLgamma:
			repeats *= 100
		case tensor.OpScan:
			repeats = n.Attr.Length
		case tensor.OpWhile:
			repeats = 2000
		case tensor.OpParam:
			continue
		}
		each := 1.0
		for _, inner := range n.Regions {
			each += nominalCost(inner)
		}
		cost += float64(repeats) * each
	}
	return cost
}

// TestProfilesAreTimed checks that the parts compile and run.
func TestProfilesAreTimed(t *testing.T) {
	const program = `parameters { vector[20] z; } model { real x = 0;
		profile("a") { for (i in 1:20) x = sin(x + z[i]); } while (x < 5) x += 2 + sin(x); z ~ normal(x, 1); }`
	r, err := check.Model(t.Context(), stanModel(t, program), check.Config{})
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(r.Sections); !regexp.MustCompile(`a \(line 2\): \d+%, [\d.]+ [nµm]?s`).MatchString(got) {
		t.Errorf("no share and time in\n%s", got)
	}
}

// TestProfiles checks which work is attributed to a block "a".
func TestProfiles(t *testing.T) {
	check.CountInsteadOfTiming(t, nominalCost)
	const (
		program = `transformed data { vector[5000] y = sin(linspaced_vector(5000, 1, 5000)); }
			parameters { vector[200] z; } model { %s } generated quantities { profile("late") { } }`
		work       = "x = sin(cos(sin(cos(x))));"
		oneToThree = `profile("a") { ` + work + ` } profile("b") { ` + work + work + work + " }"
	)
	for _, c := range []struct {
		model       string
		least, most int
		estimated   bool
	}{
		{"vector[200] x = z; " + oneToThree + " target += x;", 23, 27, false},
		{"for (i in 1:200) { real x = z[i]; " + oneToThree + " target += x; }", 23, 27, false},
		{"real x = z[1]; for (i in 1:200) { " + oneToThree + " } target += x;", 20, 26, true},
		{`real x = z[1]; for (i in 1:200) { profile("a") { x = tanh(x); } x += z[i]; } target += x;`, 80, 99, true},
		{`profile("a") { vector[200] x = z; profile("b") { ` + work + " } target += x; }", 80, 100, false},
		{`profile("a") { target += lgamma(z); } target += z .* z;`, 75, 100, false},
		{`profile("a") { real x = z[1]; while (x < 5000) x += 2 + sin(x); target += x; } target += exp(z);`, 90, 100, false},
		{`profile("a") { y ~ normal(z[1], 1); } target += lgamma(z);`, 0, 10, false}, // sufficient statistics
	} {
		r, err := check.Model(t.Context(), stanModel(t, fmt.Sprintf(program, c.model)), check.Config{})
		if err != nil {
			t.Fatal(err)
		}
		got, share := fmt.Sprint(r.Sections), -1
		if m := regexp.MustCompile(`(?s) a \(line 2\): (\d+)%.*late \(line 2\): not timed`).FindStringSubmatch(got); m != nil {
			share, _ = strconv.Atoi(m[1])
		}
		if share < c.least || share > c.most || strings.Contains(got, "estimated") != c.estimated {
			t.Errorf("%s: want %d to %d%%, got\n%s", c.model, c.least, c.most, got)
		}
	}
}
