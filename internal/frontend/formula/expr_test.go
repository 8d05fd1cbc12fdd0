package formula

import (
	"math"
	"reflect"
	"strings"
	"testing"
)

// TestLiterals checks that a literal evaluates to the value, and has the type, that Go gives its source.
func TestLiterals(t *testing.T) {
	negativeZero := math.Copysign(0, -1)
	for _, c := range []struct {
		literal literal
		source  string
		value   any
	}{
		{numberLiteral(3), "3", 3},
		{numberLiteral(-2.5), "-2.5", -2.5},
		{numberLiteral(1e9), "1e+09", 1e9},
		{floatLiteral(3), "3.0", 3.0},
		{powerOfTen(-40), "1e-40", 1e-40},
		{sliceLiteral([]float64{1, 0.5}), "[]float64{1, 0.5}", []float64{1, 0.5}},
	} {
		if got := c.literal.eval(nil); c.literal.String() != c.source || !reflect.DeepEqual(got, c.value) {
			t.Errorf("%s is %#v, want %s = %#v", c.literal, got, c.source, c.value)
		}
	}
	if l := sliceLiteral([]float64{negativeZero}); math.Signbit(l.value.([]float64)[0]) {
		t.Errorf("%s evaluates to a negative zero", l)
	}
}

// TestTypeErrors checks that a call that Go would not compile is rejected when it is built.
func TestTypeErrors(t *testing.T) {
	for want, build := range map[string]func() expr{
		"dist.Gauss is undefined":              func() expr { return call("dist.Gauss", 0, 1) },
		"dist.NormalDist.Exp is undef":         func() expr { return call("dist.Normal", 0, 1).then("Exp") },
		"wrong number of arguments":            func() expr { return call("dist.Normal", 0) },
		"1.5 does not have type int":           func() expr { return method(lifted(1), "Dim", 1.5) },
		"nil does not have type tensor.Value":  func() expr { return call("regress.Logit", nil) },
		"does not have type dist.Distribution": func() expr { return call("dist.Folded", lifted(1)) },
	} {
		err := func() (err error) {
			defer new(Formula).recovered(&err)
			build()
			return nil
		}()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want …%s…", err, want)
		}
	}
}
