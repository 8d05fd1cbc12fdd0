package model

import (
	"fmt"
	"slices"
	"unicode"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Trace records one execution of a model: its sites in order of first appearance.
type Trace struct {
	Sites  []*Site // excluding plates
	Plates []Plate // each once
	byName map[string]*Site
}

// Record runs p and returns its sites with their log densities. It must be called at trace time. Duplicate site names
// are an error, as are plates with the same name and different sizes.
func Record(p Program) *Trace { return record(p, true) }

// record is like Record, but computes log densities only if densities is set.
func record(p Program, densities bool) *Trace {
	t := &Trace{byName: map[string]*Site{}}
	defer t.nameOperand()
	p((&Context{}).Under(recorder{t, densities}))
	return t
}

// Site returns the named site, or nil.
func (t *Trace) Site(name string) *Site { return t.byName[name] }

// Value returns the value of a site. It panics with *tensor.Error for an unknown name.
func (t *Trace) Value(name string) tensor.Value {
	s := t.byName[name]
	if s == nil {
		tensor.Fail("trace", "no site %q", name)
	}
	return s.Value
}

// LogDensity returns the joint log density as a scalar, including the Jacobian adjustments of sites whose values came
// from unconstrained space.
func (t *Trace) LogDensity() tensor.Value { return t.logDensity(tensor.Value{}) }

// logDensity is like LogDensity, for a program in which only position varies between calls.
func (t *Trace) logDensity(position tensor.Value) tensor.Value {
	a := algebra.NewSum(position)
	for _, s := range t.Sites {
		if s.logProb.IsValid() {
			s.addTo(a)
		}
		if s.jacobian.IsValid() {
			a.Add(s.jacobian, 1)
		}
	}
	return a.Total()
}

type recorder struct {
	trace     *Trace
	densities bool
}

func (r recorder) Process(s *Site) {
	if problem := nameProblem(s.Name); problem != "" {
		s.fail("%s", problem)
	}
	if s.Kind == PlateSite {
		return
	}
	if old := r.trace.declared(s); old != nil {
		remedy := "rename one of them"
		if old.Kind == s.Kind && old.File == s.File && old.Line == s.Line {
			remedy = "use a Plate instead of a loop, or model.Scope for a reused submodel"
		}
		s.fail("the name is used twice: first at %s:%d; %s", old.File, old.Line, remedy)
	}
	r.trace.add(s)
}

// declared returns the existing site with the name of s, or nil.
func (t *Trace) declared(s *Site) *Site {
	for in := s.inner; in != nil; in = in.outer {
		if i := slices.IndexFunc(in.sites, func(other *Site) bool { return other.Name == s.Name }); i >= 0 {
			return in.sites[i]
		}
	}
	return t.byName[s.Name]
}

// add records a site in its Scan step or Cond branch, if any, and otherwise in the trace.
func (t *Trace) add(s *Site) {
	if s.inner != nil {
		s.inner.trace, s.inner.sites = t, append(s.inner.sites, s)
		return
	}
	t.byName[s.Name] = s
	t.Sites = append(t.Sites, s)
}

// nameProblem explains why a site or plate name is invalid, or returns "". Tables, flags and files need it to be
// printable on one line.
func nameProblem(name string) string {
	if name == "" {
		return "has no name"
	}
	for _, c := range name {
		if !unicode.IsPrint(c) {
			return fmt.Sprintf("has the character %q in its name, which can't be printed", c)
		}
	}
	return ""
}

func (r recorder) Postprocess(s *Site) {
	if s.Kind == PlateSite {
		r.plate(s)
		return
	}
	if r.densities {
		s.evaluate()
	}
}

func (r recorder) plate(s *Site) {
	i := slices.IndexFunc(r.trace.Plates, func(p Plate) bool { return p.Name == s.Name })
	if i < 0 {
		r.trace.Plates = append(r.trace.Plates, *s.plate)
		return
	}
	if old := r.trace.Plates[i]; old.Size != s.plate.Size || old.Rows != s.plate.Rows {
		s.fail("has size %d here and %d before: rename one of them", s.plate.Size, old.Size)
	}
}
