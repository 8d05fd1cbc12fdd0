package chain

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// maxStarts is the number of random initial points that are tried, as in Stan and NumPyro.
const maxStarts = 100

// A chain cannot leave a point where the rounding error of the log density exceeds its variation between draws, as with
// exp(b·year) for most b. The first strictStarts attempts therefore also require |log density| < maxInitialDensity.
const (
	strictStarts      = 50
	maxInitialDensity = 1e15
)

// starter initialises chains. They share its single session, which holds the data.
type starter struct {
	p       *Program
	program *tensor.Func
	exe     *compiled.Func
	given   []tensor.Param // sites
	float   tensor.DType
	dim     int

	mu        sync.Mutex // guards the fields below
	session   engine.Session
	lanes     interleaver
	responder responder
	ok        []byte    // per lane
	at        [2][]byte // positions of this attempt and the previous one
}

func newStarter(f *tensor.Func, p *Program, given int, exe *compiled.Func) *starter {
	position, n := f.Out[startPosition], p.lanes()
	size := n * engine.SizeOf(position)
	s := &starter{
		p: p, program: f, exe: exe, given: f.In[startGiven : startGiven+given], float: position.DType, dim: position.Shape[0],
		lanes: interleaver{width: n}, ok: make([]byte, n), at: [2][]byte{make([]byte, size), make([]byte, size)},
	}
	if l := p.layout; l.externalRows() {
		answer := len(f.In) - len(p.columns) - 2
		s.responder.init(p, n, requestLayout{open: -1, values: startChain + l.part(l.values), answer: answer, slope: answer + 1, left: -1})
	}
	return s
}

func (s *starter) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return errors.Join(s.free(), s.exe.Close())
}

// free closes the session, whose data can be large. The next start opens a new one.
func (s *starter) free() error {
	if s.session == nil {
		return nil
	}
	err := s.session.Close()
	s.session = nil
	return err
}

// Parameters of the start program.
const (
	startSeed = iota
	startIndex
	startAttempt
	startGiven
)

// transient reports whether the session is freed after each start. Copying the data is cheaper than a start, and the
// chains' session needs the memory.
func (s *starter) transient() bool { return s.exe.DataBytes() >= cacheBytes || s.dim >= hugeDimension }

// start initialises chains, at most one batch.
func (s *starter) start(chains []*Chain) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.transient() {
		defer func() { err = errors.Join(err, s.free()) }()
	}
	if err := s.prepare(chains); err != nil {
		return err
	}
	waiting := slices.Clone(chains) // nil once started
	for n := 0; n < maxStarts; n++ {
		if err := s.attempt(n); err != nil {
			return err
		}
		fresh, left, same := make([]*Chain, len(chains)), 0, false
		for lane, c := range waiting {
			switch {
			case c == nil:
			case s.ok[lane] != 0:
				fresh[lane], waiting[lane] = c, nil
			case n > 0 && bytes.Equal(s.position(0, lane), s.position(1, lane)): // all sites are given, so every attempt is the same
				if n >= strictStarts {
					return s.explain(c, s.position(0, lane), 1)
				}
				left, same = left+1, true
			default:
				left++
			}
		}
		if same {
			n = max(n, strictStarts-1)
		}
		if err := s.get(fresh); err != nil || left == 0 {
			return err
		}
		s.at[0], s.at[1] = s.at[1], s.at[0]
	}
	lane := slices.IndexFunc(waiting, func(c *Chain) bool { return c != nil })
	return s.explain(waiting[lane], s.position(1, lane), maxStarts)
}

// get reads the states of the non-nil chains.
func (s *starter) get(chains []*Chain) error {
	if !slices.ContainsFunc(chains, func(c *Chain) bool { return c != nil }) {
		return nil
	}
	l := s.p.layout
	for k := range l.state {
		if err := s.lanes.getPart(s.session, startChain+k, l.dtype(k), chains, k); err != nil {
			return err
		}
	}
	return nil
}

// position returns a lane's position from one of s.at.
func (s *starter) position(which, lane int) []byte {
	out := make([]byte, s.dim*s.float.Size())
	gatherLane(out, s.at[which], lane, s.lanes.width, s.float.Size())
	return out
}

// prepare writes all inputs except the attempt number.
func (s *starter) prepare(chains []*Chain) error {
	for _, c := range chains {
		if err := s.checkGiven(c); err != nil {
			return err
		}
	}
	if s.session == nil {
		var err error
		if s.session, err = s.exe.NewSession(); err != nil {
			return err
		}
	}
	err := errors.Join(s.session.Put(startSeed, u64Bytes(s.p.cfg.Seed)), s.lanes.putNumbers(s.session, startIndex, chains, s.p.superchain))
	for i, g := range s.given {
		err = errors.Join(err, s.lanes.put(s.session, startGiven+i, g.DType, chains, func(c *Chain) []byte { return c.start.Given[i] }))
	}
	for i, b := range s.p.first {
		err = errors.Join(err, s.session.Put(startGiven+len(s.given)+i, b))
	}
	return err
}

// checkGiven returns an error if the chain's initial values do not match the program's inputs.
func (s *starter) checkGiven(c *Chain) error {
	if len(c.start.Given) != len(s.given) {
		return fmt.Errorf("chain %d: %d starting values for %d sites", c.index, len(c.start.Given), len(s.given))
	}
	for i, g := range s.given {
		if got, want := len(c.start.Given[i]), engine.SizeOf(g); got != want {
			return fmt.Errorf("chain %d: starting value %d, %s, has %d bytes, want %d", c.index, i, g.Name, got, want)
		}
	}
	return nil
}

func (s *starter) attempt(n int) error {
	err := s.session.Put(startAttempt, u32Bytes(uint32(n)))
	if err == nil {
		err = s.session.Run()
	}
	if err == nil && s.p.layout.externalRows() { // the first run found the position; rerun with the sum there
		if _, err = s.responder.serve(s.session); err == nil {
			err = s.session.Run()
		}
	}
	if err == nil {
		err = s.session.Get(startOK, s.ok)
	}
	if err == nil {
		err = s.session.Get(startPosition, s.at[0])
	}
	return err
}

// explain returns an error that names the site preventing initialisation. position is the last attempt's.
func (s *starter) explain(c *Chain, position []byte, attempts int) error {
	p := s.p
	where, err := p.nonFinite(position)
	if err != nil {
		return err
	}
	tried := fmt.Sprintf("any of %d starting points; at the last one", attempts)
	if attempts < maxStarts {
		tried = "its starting point:"
	}
	if p.bundle.HasBlackBox() {
		return message.Errorf("chain %d: the black-box function is not finite at %s position %s: declare the bounds of its parameters, or give initial values with --init",
			c.index, tried, p.describePosition(position))
	}
	why, err := SolverFailure(p.engine, p.bundle.SiteLogDensity, append([][]byte{position}, p.columns...))
	if err != nil {
		return err
	}
	if why != "" {
		return fmt.Errorf(noStart+" at %s %s (position %s)", c.index, tried, why, p.describePosition(position))
	}
	return message.Errorf(noStart+" at %s %s (position %s)"+startAdvice, c.index, tried, where, p.describePosition(position))
}

const startAdvice = ": check the data and the priors there, or start elsewhere: --init feasible, --init prior, or a file of values"

// WithStartFields restores the message fields that the error of a chain without an initial point lost in transport.
// It returns other errors unchanged.
func WithStartFields(err error) error {
	before, after, found := strings.Cut(err.Error(), startAdvice)
	if !found {
		return err
	}
	return message.Errorf("%s"+startAdvice+"%s", before, after)
}

// noStart begins the error of a chain that finds no initial point. Even in a local run it crosses the transport as text.
const noStart = "chain %d: the log density or its gradient is not finite"

var noStartPattern = regexp.MustCompile(strings.Replace(regexp.QuoteMeta(noStart), "%d", `\d+`, 1))

// FailedStart returns the chain that found no initial point, if that is what err says. err may be nil.
func FailedStart(err error) (index int, ok bool) {
	_, err = fmt.Sscanf(noStartPattern.FindString(fmt.Sprint(err)), noStart, &index)
	return index, err == nil
}

// SolverFailure describes the ODE solver in f that fails on the given inputs, with a remedy. It returns "" if none
// fails.
func SolverFailure(eng engine.Engine, f *tensor.Func, in [][]byte) (string, error) {
	w, err := bundle.WatchSolvers(f)
	if w == nil || err != nil {
		return "", err
	}
	ends, err := compiled.Evaluate(eng, w, in)
	if err != nil {
		return "", err
	}
	return bundle.SolverGaveUp(w, ends), nil
}

// nonFinite describes what is not finite at a position: an element of it (possible only for a given initial value), a
// site's log density, or the gradient.
func (p *Program) nonFinite(position []byte) (string, error) {
	at := p.bundle.LogDensity.In[0]
	x := engine.ArrayOf(at.DType, at.Shape, position).Float64s()
	if site, i := p.siteOf(slices.IndexFunc(x, numeric.NotFinite)); site != nil {
		return fmt.Sprintf("%s, whose start is %v on unconstrained space (element %d): it is outside its support (%s) or on the boundary", site.Name, x[site.Offset+i], i, site.Constraint), nil
	}
	in := append([][]byte{position}, p.columns...)
	sites, err := compiled.Evaluate(p.engine, p.bundle.SiteLogDensity, in)
	if err != nil {
		return "", err
	}
	if where := p.bundle.NonFinite(sites); where != "" {
		return where, nil
	}
	density, err := compiled.Evaluate(p.engine, p.bundle.LogDensity, in)
	if err != nil {
		return "", err
	}
	gradient := density[1].Float64s()
	if site, i := p.siteOf(slices.IndexFunc(gradient, numeric.NotFinite)); site != nil {
		return fmt.Sprintf("the gradient with respect to %s (unconstrained element %d) is %v", site.Name, i, gradient[site.Offset+i]), nil
	}
	return "a Jacobian is not finite", nil
}

// siteOf returns the site that owns an element of the position, and the element's index within it; nil if there is
// none.
func (p *Program) siteOf(element int) (*bundle.SiteInfo, int) {
	for k := range p.bundle.Manifest.Sites {
		site := &p.bundle.Manifest.Sites[k]
		if i := element - site.Offset; site.UnconstrainedSize > 0 && i >= 0 && i < site.UnconstrainedSize {
			return site, i
		}
	}
	return nil, 0
}

// describePosition formats the first unconstrained value of the first few sites.
func (p *Program) describePosition(b []byte) string {
	in := p.bundle.LogDensity.In[0]
	x := engine.ArrayOf(in.DType, in.Shape, b).Float64s()
	var parts []string
	for _, s := range p.bundle.Manifest.Sites {
		if s.UnconstrainedSize == 0 || s.Kind != bundle.Latent && s.Kind != bundle.Auxiliary {
			continue
		}
		if len(parts) == 4 {
			parts = append(parts, "…")
			break
		}
		text := fmt.Sprintf("%s: %.4g", s.Name, x[s.Offset])
		if s.UnconstrainedSize > 1 {
			text += ", …"
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

func u32Bytes(x uint32) []byte { return binary.LittleEndian.AppendUint32(nil, x) }
func u64Bytes(x uint64) []byte { return binary.LittleEndian.AppendUint64(nil, x) }
