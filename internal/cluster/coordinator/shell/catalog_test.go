package shell

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/transport"
)

// TestFilesInCommon checks that objects that two runs share for their clients are deleted only with the second run.
func TestFilesInCommon(t *testing.T) {
	file := func(text string) transport.File {
		return transport.File{Object: transport.Object{Digest: transport.DigestOf([]byte(text))}}
	}
	b := &catalog{fetched: map[transport.RunID][]transport.Digest{}}
	data, draws := file("data"), file("draws")
	b.recordExport("first", []transport.File{data, draws})
	b.recordExport("second", []transport.File{data})
	if gone := b.forget("first"); !slices.Equal(gone, []transport.Digest{draws.Object.Digest}) {
		t.Errorf("with the first go %v", gone)
	}
	if gone := b.forget("second"); !slices.Equal(gone, []transport.Digest{data.Object.Digest}) {
		t.Errorf("with the second go %v", gone)
	}
}
