package cmdstan

import (
	"errors"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/model"
)

// tracing must be held while a program is traced for a chain, because its loop strategies and constants are shared.
var tracing sync.Mutex

// loadedModel is a program with its data and compiled code. It is shared by the chains of an invocation, and in a host
// by all invocations.
type loadedModel struct {
	instance *stan.Instance
	// bind and rows are guarded by tracing.
	bind func() (*model.Model, error) // the model to sample
	rows *compiled.Func               // computes outputs from constrained values; set by outputRunner

	repeater local.Repeater
}

// load reads a program and its data. seed is for the random numbers in transformed data.
func load(name, text, dataFile string, seed uint32) (*loadedModel, error) {
	p, err := stan.Read(text, nil)
	if err != nil {
		return nil, err
	}
	data, err := readValues(dataFile)
	if err != nil {
		return nil, err
	}
	p = p.Seeded(seed)
	l := &loadedModel{repeater: local.Repeater{Tracing: &tracing}}
	if l.instance, err = p.With(data); err != nil {
		if e := new(syntax.Error); errors.As(err, &e) {
			e.Remedy = nil // it names a flag, which CmdStan's clients don't have
		}
		return nil, err
	}
	l.bind = sync.OnceValues(func() (*model.Model, error) {
		if len(l.instance.Order()) == 0 {
			return nil, errors.New("the model has no parameters: the method sample draws its generated quantities")
		}
		m, debugger, err := p.New(model.F64, name, data)
		l.repeater.Model = modeldata.Model{Model: m, Debugger: debugger}
		return m, err
	})
	return l, nil
}

// outputRunner returns a runner that computes a chain's rows. given says which parameters are passed on the
// constrained scale. If all are, the chains share one compiled program.
func (l *loadedModel) outputRunner(given func(string) bool) (*runner, error) {
	all := !slices.ContainsFunc(l.instance.Of(stan.Parameters), func(v stan.Variable) bool { return !given(v.Name) })
	if !all || l.rows == nil {
		f, err := l.instance.Outputs(given)
		if err != nil {
			return nil, err
		}
		if !all {
			return compile(f, nil)
		}
		if l.rows, err = compiled.Bind(untimed(), f, nil); err != nil {
			return nil, err
		}
	}
	session, err := l.rows.Share()
	return &runner{session}, err
}

// close frees memory. Errors are ignored, since the process is about to exit.
func (l *loadedModel) close() {
	_, _ = l.repeater.Close(), l.rows.Close()
}
