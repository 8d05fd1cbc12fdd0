package chain

import (
	"bytes"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// searcher drives the tune program on a target with external rows. Each run makes one trial of the step size search in
// all lanes.
type searcher struct {
	params    int // extra parameters: the answered flag, then the search
	first     int // first result that holds the search
	search    [][]byte
	answered  []byte
	responder responder
}

func newSearcher(p *Program, f *tensor.Func) *searcher {
	l, n := p.layout, p.lanes()
	s := &searcher{first: len(l.adapt), answered: make([]byte, n)}
	own := externalSearchParams(tensor.F64)
	s.params = len(own)
	for i := range own[1:] {
		s.search = append(s.search, make([]byte, n*engine.SizeOf(f.Out[s.first+i])))
	}
	open, answer := s.first+len(s.search), len(f.In)-len(p.columns)-2
	s.responder.init(p, n, requestLayout{open: open, values: open + 1, answer: answer, slope: answer + 1, left: -1})
	return s
}

// begin starts a search.
func (s *searcher) begin(session engine.Session) error {
	return session.Put(tuneChain, make([]byte, len(s.answered)))
}

// finish runs the program until no lane has a trial left.
func (s *searcher) finish(session engine.Session) error {
	for begun := false; ; begun = true {
		if asked, err := s.responder.serve(session); err != nil || !asked {
			return err
		}
		for i, b := range s.search {
			if err := session.Get(s.first+i, b); err != nil {
				return err
			}
			if err := session.Put(tuneChain+1+i, b); err != nil {
				return err
			}
		}
		if !begun {
			if err := session.Put(tuneChain, bytes.Repeat([]byte{1}, len(s.answered))); err != nil {
				return err
			}
		}
		if err := session.Run(); err != nil {
			return err
		}
	}
}
