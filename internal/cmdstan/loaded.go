package cmdstan

import (
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// tracing is held while a program is traced for a chain: its loops and constants are noted in one place.
var tracing sync.Mutex

// loaded is a program with its data, and what was compiled of it. The chains of a call share it, and in a host those of all calls.
type loaded struct {
	direct *stan.Direct
	// These two want tracing to be held.
	bind func() (*model.Model, error) // the model that chains sample
	rows *program                     // of outputs that take values, once rowsOf has made it

	repeater local.Repeater
}

// load reads a program and its data. The seed is that of random numbers in transformed data.
func load(name, text, dataFile string, seed uint32) (*loaded, error) {
	p, err := stan.Read(text, nil)
	if err != nil {
		return nil, err
	}
	data, err := readValues(dataFile)
	if err != nil {
		return nil, err
	}
	p = p.Seeded(seed)
	l := &loaded{repeater: local.Repeater{Tracing: &tracing}}
	if l.direct, err = p.With(data); err != nil {
		return nil, errors.New(strings.Replace(err.Error(), stan.GiveData, "", 1)) // clients have no such flag
	}
	l.bind = sync.OnceValues(func() (*model.Model, error) {
		if len(l.direct.Order()) == 0 {
			return nil, errors.New("the model has no parameters: the method sample draws its generated quantities")
		}
		m, err := p.Function().New(model.F64, name, data)
		l.repeater.Model = plan.Model{Model: m}
		return m, err
	})
	return l, nil
}

// rowsOf returns what computes the rows of a chain, from the values of the parameters that are given. Where all are, chains share its program.
func (l *loaded) rowsOf(given func(string) bool) (*compiled, error) {
	all := !slices.ContainsFunc(l.direct.Of(stan.Parameters), func(v stan.Variable) bool { return !given(v.Name) })
	if !all || l.rows == nil {
		f, err := l.direct.Outputs(given)
		if err != nil {
			return nil, err
		}
		if !all {
			return compile(f, nil)
		}
		if l.rows, err = compileProgram(f); err != nil {
			return nil, err
		}
	}
	session, err := l.rows.executable.NewSession()
	return &compiled{program: l.rows, session: session}, err
}

// close frees memory, which the end of the process would do too.
func (l *loaded) close() {
	if _ = l.repeater.Close(); l.rows != nil {
		_ = l.rows.executable.Close()
	}
}
