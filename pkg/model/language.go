package model

// Language is what the user wrote a model in. Notes and advice name constructs of that language only.
type Language string

// The languages.
const (
	Go      Language = ""
	Stan    Language = "stan"
	Formula Language = "formula"
	NumPyro Language = "numpyro"
	PyMC    Language = "pymc"
	Python  Language = "python" // a log density in JAX, or a program file that doesn't name its library
)

// LoopHint says how to avoid the unrolled loop that is the usual cause of a very large program; "" if the language has no loops.
func (l Language) LoopHint() string {
	switch l {
	case Go:
		return "a Go loop is unrolled, whereas model.Scan and tensor.Scan compile their body once"
	case Stan:
		return "drey check lists the loops that are unrolled, and why"
	case NumPyro:
		return "a Python loop is unrolled, whereas numpyro.contrib.control_flow.scan compiles its body once"
	case PyMC:
		return "a Python loop is unrolled, whereas pytensor.scan compiles its body once"
	case Python:
		return "a Python loop is unrolled, whereas jax.lax.scan compiles its body once"
	}
	return ""
}
