package local

import (
	"os"
	"testing"

	"github.com/drey-sampler/drey/internal/system/dirlock"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestReportsAreReleased: a decision frees the reports that it read, and not those of the next window.
func TestReportsAreReleased(t *testing.T) {
	var s reportStore
	old, _ := s.Put(t.Context(), []byte("this window"))
	next, _ := s.Put(t.Context(), []byte("the next"))
	if _, err := s.Get(t.Context(), old, 100); err != nil {
		t.Fatal(err)
	}
	if err := transport.There(t.Context(), &s, transport.Object{Digest: next, Size: 8}); err != nil {
		t.Fatal(err)
	}
	if s.release(); s.held[old] != nil || s.held[next] == nil {
		t.Errorf("after the decision the store has %q", s.held)
	}
}

// TestObjectFile: objects are read back from the file, also after it is reopened with a torn record at its end.
func TestObjectFile(t *testing.T) {
	dir, texts := t.TempDir(), []string{"first", "", "third"}
	for _, added := range texts {
		o, err := openObjectFile(dir, dirlock.Unfenced, (*os.File).Sync)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := o.Put(t.Context(), []byte(added)); err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{texts[0], added} {
			if got, err := o.Get(t.Context(), transport.DigestOf([]byte(text)), 5); err != nil || string(got) != text {
				t.Errorf("got %q, %v; want %q", got, err, text)
			}
		}
		_, large := o.Get(t.Context(), transport.DigestOf([]byte(texts[0])), 4)
		_, missing := o.Get(t.Context(), transport.Digest{}, 5)
		if transport.KindOf(large) != transport.Invalid || transport.KindOf(missing) != transport.NotFound {
			t.Errorf("too large: %v; missing: %v", large, missing)
		}
		torn := append(make([]byte, len(transport.Digest{})), 9, 0, 0, 0, 'x')
		if _, err := o.file.Write(torn); err != nil || o.close() != nil {
			t.Fatal(err)
		}
	}
}
