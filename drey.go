// Package drey samples Bayesian models by MCMC from Go code. [Sample] takes a model written in Go, [Formula] a
// regression formula as in brms, [Stan] a Stan program, and [Load] a model exported from NumPyro or PyMC. Each returns
// a [Posterior], with summaries, predictions, cross-validation and prior sensitivity. [Fit] approximates the posterior
// by variational inference, and [SampleEach] fits many data sets. [Main] gives a model drey's command line, including
// the commands for clusters.
//
// A model in Go is a function of a model.Context and of a struct that declares its data:
//
//	type Schools struct {
//		Y     tensor.Value `drey:"y,optional"`
//		Sigma tensor.Value `drey:"sigma"`
//	}
//
//	func EightSchools(c *model.Context, d Schools) {
//		mu := c.Sample("mu", dist.Normal(0, 5))
//		tau := c.Sample("tau", dist.HalfCauchy(5))
//		school := c.Plate("school", d.Sigma.Dim(0))
//		theta := school.Sample("theta", dist.Normal(mu, tau))
//		school.Observe("obs", dist.Normal(theta, d.Sigma), d.Y)
//	}
//
//	func main() { drey.Main(EightSchools, drey.DataFile("schools.json")) }
//
// Package model defines the modelling language, package dist the distributions, and package tensor the operations on
// values.
package drey

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"unicode"

	"github.com/drey-sampler/drey/pkg/model"
)

// Data maps the names of a model's columns to their values: a number, a bool, a string, or a nested slice of them.
type Data = model.Data

// Main is the main function of a program with one model: it runs the command line and exits. The commands and flags are
// those of drey, such as run, check, summary and predict; options change the defaults of the flags. The model is named
// after the function, in lower case with hyphens (EightSchools becomes eight-schools), unless the option [Name] is
// given. The exit status is 0 on success, 1 on failure, 2 for a usage error and 130 after an interrupt.
func Main[D any](fn func(*model.Context, D), options ...Option) {
	run(model.FunctionOf(fn), fn, options)
}

// programName returns the name that the program was invoked by.
func programName() string { return strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") }

// modelName returns the option Name or the name of the function.
func (s *settings) modelName(fn any) (string, error) {
	if s.name != "" {
		return s.name, nil
	}
	full := runtime.FuncForPC(reflect.ValueOf(model.Within(fn)).Pointer()).Name()
	name := full[strings.LastIndexByte(full, '.')+1:]
	name = strings.TrimSuffix(name, "-fm") // a method value
	if i := strings.LastIndexByte(full, '/'); strings.Contains(full[i+1:], ".func") || strings.HasSuffix(full, "]") || name == "" {
		return "", errors.New("the model's function has no name of its own: give one with drey.Name")
	}
	return hyphenated(name), nil
}

// hyphenated writes a Go name in lower case: EightSchools → eight-schools, GPModel → gp-model.
func hyphenated(name string) string {
	letters := []rune(name)
	var b strings.Builder
	for i, r := range letters {
		begins := i > 0 && unicode.IsUpper(r) && (!unicode.IsUpper(letters[i-1]) || i+1 < len(letters) && unicode.IsLower(letters[i+1]))
		if begins && letters[i-1] != '_' {
			b.WriteByte('-')
		}
		if r == '_' {
			r = '-'
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}
