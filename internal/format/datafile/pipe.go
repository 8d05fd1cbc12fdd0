package datafile

// This file receives data that can be read only once. An Arrow stream is spooled to a temporary Parquet file, which is then
// read like any other. See ADR 0115.

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/bound"
	"github.com/drey-sampler/drey/internal/format/datafile/columnar"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
	"github.com/drey-sampler/drey/internal/format/datafile/spool"
	"github.com/drey-sampler/drey/internal/system/scratch"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/internal/text/message"
)

// Stdin is the path of standard input.
const Stdin = "-"

// PipeName returns what messages call the pipe at a path.
func PipeName(path string) string {
	if path == Stdin {
		return "standard input"
	}
	return path
}

// OpenHeldStdin, if not nil, takes the place of standard input for a parent process that keeps it open after an Arrow
// stream. The result is closed once the data have been read.
var OpenHeldStdin func() io.ReadCloser

// IsPipe reports whether a path names data that can be read only once.
func IsPipe(path string) bool {
	if path == Stdin {
		return true
	}
	info, err := os.Stat(path)
	return err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeCharDevice) != 0
}

// Spool is the Parquet file with the needed columns of an Arrow stream. A temporary one disappears with its last reference,
// or with the process.
type Spool struct {
	file    *columnar.ParquetFile
	content *io.SectionReader
	omitted Columns // a placeholder for each other column of the stream
}

// OpenSpool opens a stored copy of a spool. name is for messages.
func OpenSpool(name string, r io.ReaderAt, size int64) (*Spool, error) {
	file, err := columnar.OpenParquet(name, r, size)
	if err != nil {
		return nil, err
	}
	return &Spool{file: file, content: io.NewSectionReader(r, 0, size)}, nil
}

// OpenSpoolFile is OpenSpool for a local file.
func OpenSpoolFile(path string) (*Spool, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	return OpenSpool(path, openLocal(path), info.Size())
}

// Name returns what messages call the data.
func (s *Spool) Name() string { return s.file.Path }

// CopyTo writes the file to w.
func (s *Spool) CopyTo(w io.Writer) error {
	_, err := io.Copy(w, io.NewSectionReader(s.content, 0, s.content.Size()))
	return err
}

// Digest returns the SHA-256 digest of the file, in hexadecimal.
func (s *Spool) Digest() (string, error) {
	h := sha256.New()
	err := s.CopyTo(h)
	return hex.EncodeToString(h.Sum(nil)), err
}

// placeholders returns the columns of the stream that the file lacks. s may be nil.
func (s *Spool) placeholders() Columns {
	if s == nil {
		return nil
	}
	return s.omitted
}

// pipe is an open pipe.
type pipe struct {
	*bufio.Reader
	io.Closer
	name   string
	isHeld bool // see OpenHeldStdin
}

// pipeBuffer is the size of a pipe's buffer on Linux, and so the most that one read returns.
const pipeBuffer = 64 << 10

func openPipe(path string) (p *pipe, err error) {
	p = &pipe{name: PipeName(path)}
	var r io.ReadCloser
	switch {
	case path != Stdin:
		if r, err = os.Open(path); err != nil {
			return nil, fmt.Errorf("%s: can't be read: %w", path, err)
		}
	case OpenHeldStdin != nil:
		r, p.isHeld = OpenHeldStdin(), true
	default:
		r = io.NopCloser(os.Stdin)
	}
	p.Reader, p.Closer = bufio.NewReaderSize(r, pipeBuffer), r
	return p, nil
}

// Receive opens the pipe that a path names, if any. If that has an Arrow stream, Receive spools the columns that Uses
// selects. It returns the options and the path with which to read the data: any number of times if the options have a
// Spool, and once for a pipe of another format.
func (o Options) Receive(path string) (_ Options, _ string, err error) {
	isReceived := o.Spool != nil || o.pipe != nil
	if isReceived || o.Listed != nil || !IsPipe(path) {
		return o, path, nil
	}
	p, err := openPipe(path)
	if err != nil {
		return o, path, err
	}
	if head, _ := p.Peek(len(arrow.StreamMagic)); string(head) != arrow.StreamMagic {
		o.pipe = p
		return o, path, nil
	}
	defer p.Close()
	if o.Sheet != "" || o.Decimal != "" {
		return o, path, message.Errorf("%s: --sheet and --decimal do not apply to an Arrow stream: leave them out", p.name)
	}
	ctx := cmp.Or(o.Context, context.Background())
	defer context.AfterFunc(ctx, func() { _ = p.Close() })() // ends a read of a named pipe
	o.Spool, err = p.spool(ctx, o)
	return o, p.name, cmp.Or(context.Cause(ctx), err)
}

// spool reads an Arrow stream.
func (p *pipe) spool(ctx context.Context, o Options) (s *Spool, err error) {
	dir, err := scratch.Dir()
	if err != nil {
		return nil, p.explain(err)
	}
	spill, err := scratch.Create(dir)
	if err != nil {
		return nil, p.explain(err)
	}
	defer spill.Close()
	file, err := scratch.Create(dir)
	if err != nil {
		return nil, p.explain(err)
	}
	defer func() {
		if err != nil {
			_ = file.Close()
		}
	}()
	budget := func(size int64) error {
		return (&limit.Budget{Path: "a dictionary or a run of long rows", Free: limit.FreeMemory()}).Take(size)
	}
	out := io.NewOffsetWriter(file, 0)
	how := spool.Options{Uses: o.Uses, Spill: spill, Room: budget}
	isUnmarked := false
	if !p.isHeld { // whose end is an interrupt
		how.Unmarked = func() { isUnmarked = true }
	}
	omitted, err := spool.Write(ctx, out, p.Reader, how)
	if err != nil {
		return nil, p.explain(err)
	}
	if !p.isHeld && !isUnmarked {
		if _, err := p.Peek(1); err == nil {
			return nil, fmt.Errorf("%s: %w", p.name, arrow.ErrMoreData)
		}
	}
	size, _ := out.Seek(0, io.SeekCurrent)
	if s, err = OpenSpool(p.name, file, size); err != nil {
		return nil, err
	}
	if isUnmarked && !o.AllowUnmarked {
		return nil, columnar.UnmarkedError(p.name, s.file.RowsBefore(len(s.file.Groups)))
	}
	for _, x := range omitted {
		c := Column{Name: x.Name}
		if x.Err == nil {
			c.Unusable(fmt.Errorf("column %s: %w", x.Name, ErrSkipped))
		} else {
			c.Unusable(fmt.Errorf("%s: %w", p.name, x.Err))
		}
		s.omitted = append(s.omitted, c)
	}
	return s, nil
}

// explain adds the pipe's name and a remedy to an error of spooling.
func (p *pipe) explain(err error) error {
	switch {
	case errors.As(err, new(bound.Exceeded)):
		return fmt.Errorf("%s: %w", p.name, err)
	case errors.Is(err, arrow.ErrCutOff):
		return fmt.Errorf("%s: the Arrow stream was cut off: %w; the program that writes it has failed, or has not flushed its output", p.name, err)
	case trouble.Of(err) != nil:
		return fmt.Errorf("%s: can't be spooled to the user's cache: %w; free some space there, or set XDG_CACHE_HOME", p.name, err)
	}
	return fmt.Errorf("%s: damaged Arrow stream: %w", p.name, err)
}
