package cli

import (
	"io"
	"os"
	"runtime"
	"sync"
	"testing"
)

// yieldingCounter loses a count whenever two writes overlap.
type yieldingCounter struct{ writes int }

func (c *yieldingCounter) Write(b []byte) (int, error) {
	before := c.writes
	runtime.Gosched()
	c.writes = before + 1
	return len(b), nil
}

func TestSerialisedStreams(t *testing.T) {
	const each = 100
	var shared yieldingCounter
	s := Streams{&shared, &shared}.serialised()
	var writers sync.WaitGroup
	for _, w := range []io.Writer{s.Out, s.Err, s.Err} {
		writers.Go(func() {
			for range each {
				_, _ = w.Write(nil)
			}
		})
	}
	if writers.Wait(); shared.writes != 3*each {
		t.Errorf("%d writes were counted, want %d", shared.writes, 3*each)
	}
	if files := (Streams{os.Stdout, os.Stderr}); files.serialised() != files {
		t.Error("files are wrapped, so a terminal is not recognised")
	}
}
