package job

import (
	"bytes"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// mostKept bounds the program object that is kept, in bytes.
const mostKept = 1 << 20

// last is the program object that was decoded last. The runs of many data sets have the same one, which takes as long to parse as a small one to sample.
var last struct {
	sync.Mutex // guards what follows
	text       []byte
	specs      []transport.InitSpec
	bundle     *bundle.Bundle
	inits      []*tensor.Func
}

// decoded is decode, whose results may be others' too.
func decoded(text []byte, specs []transport.InitSpec) (*bundle.Bundle, []*tensor.Func, error) {
	if len(text) > mostKept {
		return decode(text, specs)
	}
	last.Lock()
	defer last.Unlock()
	sameName := func(a, b transport.InitSpec) bool { return a.Program == b.Program }
	if last.bundle == nil || !bytes.Equal(text, last.text) || !slices.EqualFunc(specs, last.specs, sameName) {
		b, inits, err := decode(text, specs)
		if err != nil {
			return nil, nil, err
		}
		last.text, last.specs, last.bundle, last.inits = bytes.Clone(text), slices.Clone(specs), b, inits
	}
	b := *last.bundle
	return &b, last.inits, nil
}
