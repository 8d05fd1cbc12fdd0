package job

import (
	"bytes"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// maxCachedProgram bounds the size of the cached program object, in bytes.
const maxCachedProgram = 1 << 20

// last caches the most recently decoded program object. Runs on many data sets share one, and parsing it takes as long
// as sampling a small data set.
var last struct {
	sync.Mutex // guards the fields below
	text       []byte
	specs      []transport.InitSpec
	bundle     *bundle.Bundle
	inits      []*tensor.Func
}

// decodeCached is decode with that cache. The results may be shared with other callers.
func decodeCached(text []byte, specs []transport.InitSpec) (*bundle.Bundle, []*tensor.Func, error) {
	if len(text) > maxCachedProgram {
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
