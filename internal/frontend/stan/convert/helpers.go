package convert

// This file has the Go source of the built-in functions that need more than an expression. They follow package library.

import "strings"

// The names of those functions in a converted program.
const (
	lbetaName   = "stanLbeta"
	lchooseName = "stanLchoose"
)

const lchooseSource = `// stanLchoose returns the log binomial coefficient.
func stanLchoose(n, k tensor.Value) tensor.Value {
	log := stanLbeta(n.Sub(k).Add(1.0), k.Add(1.0)).Add(n.Log1p()).Neg()
	isZero := k.Eq(0.0).Or(k.Eq(n)) // exactly, but with the derivatives of log
	return log.Sub(tensor.Select(isZero, log.StopGradient(), 0.0))
}

`

const lbetaSource = `// stanLbeta returns log B(x, y). The log Γ of a large argument would cancel against that of the sum, so their
// difference comes from Stirling's series.
func stanLbeta(x, y tensor.Value) tensor.Value {
	ordered := x.Lt(y)
	low, high := tensor.Select(ordered, x, y), tensor.Select(ordered, y, x)
	sum := x.Add(y)
	logX, logY := x.Lgamma(), y.Lgamma()
	rise := high.Sub(0.5).Mul(low.Div(high).Log1p()).Add(low.Mul(sum.Log().Sub(1.0)))
	rise = rise.Add(special.StirlingError(sum).Sub(special.StirlingError(high)))
	large := high.Ge(special.StirlingFrom).And(low.Gt(0.0))
	return tensor.Select(large, tensor.Select(ordered, logX, logY).Sub(rise), logX.Add(logY).Sub(sum.Lgamma()))
}

`

// helpersOf returns the source of the functions that body calls. Unless it is "", it needs package special.
func helpersOf(body string) string {
	switch {
	case strings.Contains(body, lchooseName+"("):
		return lchooseSource + lbetaSource
	case strings.Contains(body, lbetaName+"("):
		return lbetaSource
	}
	return ""
}
