package check

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file shows what a model's print and reject statements write at given positions. The sampler's programs have no
// output of that kind, so the model's Debugger supplies a separate one.

// output is what a model writes at one position.
type output struct {
	printed     []string
	place, text string // of the rejection; empty if there is none
}

// outputsAt returns the output at each position, or nil if the model neither prints nor rejects.
func outputsAt(p *prepared.Sampler, positions [][]float64, generated bool) (out []output, err error) {
	if p.Model.Debugger == nil {
		return nil, nil
	}
	f, read, err := p.Model.Debugger.Watch(&p.Bundle.Manifest, generated)
	if f == nil || err != nil {
		return nil, err
	}
	e, err := compiled.NewEvaluator(p.Engines.Main, f)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, e.Close()) }()
	for _, x := range positions {
		if err := errors.Join(e.Put(0, engine.Bytes(tensor.ArrayOf(tensor.F64, []int{len(x)}, x))), e.Run()); err != nil {
			return nil, err
		}
		printed, place, text := read(e.Results())
		out = append(out, output{printed, place, text})
	}
	return out, nil
}

// Rejections returns a line for each reject statement that rejects some of the positions, with their number and the
// text at the first. points describes the positions: "initial points". generated includes the generated quantities.
func Rejections(p *prepared.Sampler, positions [][]float64, points string, generated bool) ([]string, error) {
	all, err := outputsAt(p, positions, generated)
	return countRejections(all, points), err
}

func countRejections(all []output, points string) (lines []string) {
	counts := map[string]int{}
	for _, o := range all {
		counts[o.place]++
	}
	for _, o := range all {
		if n := counts[o.place]; o.place != "" && n > 0 {
			lines = append(lines, fmt.Sprintf("%s rejects %d of %d %s, the first with: %s", o.place, n, len(all), points, o.text))
			counts[o.place] = 0
		}
	}
	return lines
}

// initialPoints passes the initial points that a chain tries to visit, in order, until it returns false. If all sites
// are given, there is only one.
func initialPoints(p *prepared.Sampler, start chain.Start, seed uint64, index int, visit func([]float64) bool) error {
	e, err := compiled.NewEvaluator(p.Engines.Main, start.Init, p.Model.Columns...)
	if err != nil {
		return err
	}
	defer e.Close()
	u32 := func(n int) []byte { return binary.LittleEndian.AppendUint32(nil, uint32(n)) }
	err = errors.Join(e.Put(0, binary.LittleEndian.AppendUint64(nil, seed)), e.Put(1, u32(index)))
	for i, given := range start.Given {
		err = errors.Join(err, e.Put(3+i, given))
	}
	var last []float64
	for attempt := range checkStarts {
		if err := errors.Join(err, e.Put(2, u32(attempt)), e.Run()); err != nil {
			return err
		}
		x := e.Results()[0].Float64s()
		if len(start.Given) > 0 && slices.Equal(x, last) || !visit(x) {
			break
		}
		last = x
	}
	return nil
}

// ExplainStart adds the texts of reject statements to the error of a chain that found no initial point. It returns
// other errors unchanged. starts has an element for each chain.
func ExplainStart(p *prepared.Sampler, starts []chain.Start, seed uint64, cause error) error {
	index, ok := chain.FailedStart(cause)
	if !ok || p.Model.Debugger == nil || index >= len(starts) {
		return cause
	}
	var points [][]float64
	if initialPoints(p, starts[index], seed, index, func(x []float64) bool { points = append(points, x); return true }) != nil {
		return cause
	}
	if lines, _ := Rejections(p, points, "initial points", false); lines != nil { // if the diagnosis fails, the cause stands alone
		return message.Errorf("%w\n%s", cause, strings.Join(lines, "\n"))
	}
	return cause
}

// Section is a titled part of a report.
type Section struct {
	Title string
	Lines []string
}

// String returns the title and the indented lines, without a final newline.
func (s Section) String() string { return s.Title + ":\n  " + strings.Join(s.Lines, "\n  ") }

// sections returns what the model's debugger has to say. started says whether k.position is a valid initial point.
func (k *checker) sections(seed uint64, started bool) (all []Section, err error) {
	d := k.model.Debugger
	if d == nil {
		return nil, nil
	}
	if started {
		profiles, err := k.profiles()
		if err != nil && k.ctx.Err() != nil {
			return nil, err
		} else if err != nil { // the model itself runs
			profiles = []string{"not measured: " + err.Error()}
		}
		all = []Section{{"Loops", d.Loops()}, {"Profile blocks, by their share of the gradient's time", profiles}}
		at, err := outputsAt(k.plan, [][]float64{k.position}, true)
		if err != nil {
			return nil, err
		}
		if at != nil {
			all = append(all, Section{"Printed at the initial point", at[0].lines()})
		}
	}
	failures, err := k.failures(seed)
	return slices.DeleteFunc(append(all, failures...), func(s Section) bool { return len(s.Lines) == 0 }), err
}

// lines returns the printed lines, followed by the rejection.
func (o output) lines() []string {
	if o.place == "" {
		return o.printed
	}
	return append(slices.Clip(o.printed), o.place+" rejects: "+o.text)
}

// failures tries all initial points of a chain. It returns the output at the first that fails, and the rejections.
func (k *checker) failures(seed uint64) ([]Section, error) {
	if f, _, err := k.model.Debugger.Watch(&k.bundle.Manifest, false); f == nil { // spare a large model the points
		return nil, err
	}
	var points [][]float64
	err := initialPoints(k.plan, k.plan.Starts[0], seed, 0, func(x []float64) bool { points = append(points, x); return true })
	if err != nil {
		return nil, err
	}
	all, err := outputsAt(k.plan, points, false)
	if err != nil {
		return nil, err
	}
	rejections := Section{"Rejections", countRejections(all, "initial points")}
	for i, x := range points {
		value, gradient, err := k.at(x)
		if err != nil {
			return nil, err
		}
		if !numeric.IsFinite(value) || slices.ContainsFunc(gradient, numeric.NotFinite) {
			return []Section{{"Printed at a point where the log density or its gradient is not finite", all[i].printed}, rejections}, nil
		}
	}
	return []Section{rejections}, nil
}
