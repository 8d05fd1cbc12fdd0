package cli

import (
	"io"
	"os"
	"sync"
)

// Streams are a command's output streams. Progress goes to Err.
type Streams struct{ Out, Err io.Writer }

// serialised returns streams that are safe for concurrent use, since progress is written beside notes and results. They
// share a lock, because they may be one writer. A file has its own lock, and must stay recognisable as a terminal.
func (s Streams) serialised() Streams {
	var mu sync.Mutex
	locked := func(w io.Writer) io.Writer {
		if _, isFile := w.(*os.File); isFile {
			return w
		}
		return lockedWriter{&mu, w}
	}
	return Streams{locked(s.Out), locked(s.Err)}
}

type lockedWriter struct {
	mu *sync.Mutex
	w  io.Writer
}

func (l lockedWriter) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(b)
}
