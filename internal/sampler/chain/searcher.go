package chain

import (
	"bytes"

	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// searcher has the tune program go on while it asks for rows that are outside of it: a run makes one trial of the search for a step size in all lanes.
type searcher struct {
	params   int // that only such a program has: whether there is an answer, then the search
	first    int // result that has the search
	search   [][]byte
	answered []byte
	answers  answering
}

func newSearcher(p *Program, f *tensor.Func) *searcher {
	l, n := p.layout, p.lanes()
	s := &searcher{first: len(l.adapt), answered: make([]byte, n)}
	own := inquiryParams(tensor.F64)
	s.params = len(own)
	for i := range own[1:] {
		s.search = append(s.search, make([]byte, n*engine.SizeOf(f.Out[s.first+i])))
	}
	open, answer := s.first+len(s.search), len(f.In)-len(p.columns)-2
	s.answers.init(p, n, questions{open, open + 1, answer, answer + 1})
	return s
}

// begin begins a search.
func (s *searcher) begin(session engine.Session) error {
	return session.Put(tuneChain, make([]byte, len(s.answered)))
}

// goOn runs the program until no lane has another trial to make.
func (s *searcher) goOn(session engine.Session) error {
	for begun := false; ; begun = true {
		if asked, err := s.answers.ask(session); err != nil || !asked {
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
