package datafile

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
)

// TestUnmarkedStreams reads a stream of pyarrow with and without its last eight bytes, the end-of-stream marker, and twice over.
func TestUnmarkedStreams(t *testing.T) {
	whole, err := os.ReadFile("testdata/stream.arrow")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	for _, c := range []struct {
		content   []byte
		isAllowed bool
		refusal   string
	}{
		{content: whole},
		{content: whole[:len(whole)-8], refusal: "without its end-of-stream marker"},
		{content: slices.Concat(whole, whole), refusal: "more data follow the end"},
		{content: whole[:len(whole)-8], isAllowed: true},
	} {
		put(t, "a.arrow", string(c.content))
		put(t, "detected", string(c.content))
		o, errs := Options{AllowUnmarked: c.isAllowed}, map[string]error{}
		_, errs["in memory"] = o.Read("a.arrow")
		_, errs["without an extension"] = o.Read("detected")
		_, errs["streamed"] = o.Open("a.arrow")
		p := &pipe{Reader: bufio.NewReader(bytes.NewReader(c.content)), Closer: io.NopCloser(nil), name: "a pipe"}
		_, errs["piped"] = p.spool(t.Context(), o)
		for how, err := range errs {
			if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
				t.Errorf("%s, %d of %d bytes, allowed %v: %v", how, len(c.content), len(whole), c.isAllowed, err)
			}
		}
	}
}
