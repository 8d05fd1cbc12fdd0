package library

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"
)

// TestRowsAreConsistent checks that each row of the table defines one density, and refers only to arguments it has.
func TestRowsAreConsistent(t *testing.T) {
	for name, d := range distributions() {
		forms := []bool{d.univariate != nil, d.multivariate != nil, d.logDensity != nil, d.glm != nil}
		if n := len(slices.DeleteFunc(forms, func(set bool) bool { return !set })); n != 1 {
			t.Errorf("%s defines its density %d times", name, n)
		}
		if d.glm != nil && FindDistribution(d.glm.base) == nil {
			t.Errorf("%s has the unknown base distribution %s", name, d.glm.base)
		}
		used := strings.Join(regexp.MustCompile(`[$@]\d`).FindAllString(d.Go, -1), "")
		for _, s := range d.dropped {
			used += s.uses
		}
		last := len(d.signatures[0].args) - 1
		if strings.ContainsFunc(used, func(c rune) bool { return unicode.IsDigit(c) && int(c-'0') > last }) {
			t.Errorf("%s has %d parameters, but uses the arguments %s", name, last, used)
		}
		for i := 1; i <= last && d.Go != ""; i++ {
			if !regexp.MustCompile(`[$@]` + strconv.Itoa(i)).MatchString(d.Go) {
				t.Errorf("%s: the Go code %s ignores parameter %d", name, d.Go, i)
			}
		}
	}
}

// TestAllRNGsAreChecked checks that every _rng function describes each of its arguments.
func TestAllRNGsAreChecked(t *testing.T) {
	check := func(name string, params []param, signatures []signature) {
		if want := len(signatures[0].args); len(params) != want {
			t.Errorf("%s describes %d of its %d arguments", name, len(params), want)
		}
	}
	for name, d := range distributions() {
		if name != "wiener" && len(d.rngSignatures) > 0 { // drey can't draw from wiener
			check(name+"_rng", d.params, d.rngSignatures)
		}
	}
	for name, f := range functions() {
		if f.Random != nil {
			check(name, f.params, f.signatures)
		}
	}
}
