package cmdstan

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// Options are those of a folder, which its models keep.
type Options struct {
	Cluster  string `json:"cluster,omitempty"` // that draws the chains of the method sample; "": this machine
	Certs    string `json:"certs,omitempty"`
	Defaults string `json:"defaults"` // Stans or Dreys
}

// Whose defaults hold where a client passes nothing.
const (
	Stans = "stan"
	Dreys = "drey"
)

// tool is what a file of a folder, or a model, says of itself.
type tool struct {
	Kind string `json:"kind"` // a key of tools
	Drey string `json:"drey"` // its path
	Options
	// Copies says that files are copies of drey, where others are scripts that call it: Windows runs no scripts.
	Copies bool `json:"copies,omitempty"`

	// Of a model.
	Name    string `json:"name,omitempty"`
	Text    string `json:"text,omitempty"`
	Threads bool   `json:"threads,omitempty"` // it was made with STAN_THREADS, and clients may hand it several chains
}

// Remote samples a model on a cluster, and fetches the run into a directory. It tells which part of the work is done.
type Remote func(ctx context.Context, cluster, certs string, cfg plan.Config, m plan.Model, done func(share float64)) error

// call is a tool that is called.
type call struct {
	tool
	path   string                      // of its file; "" in a host, for a call that was handed to it
	shared func(*run) (*loaded, error) // of that call
	ctx    context.Context
	remote Remote
	saying sync.Mutex // held while a chain writes to out
	out    io.Writer
}

var tools = map[string]func(c *call, args []string) error{
	"make": (*call).make, "stanc": (*call).stanc, "stansummary": (*call).stansummary, "diagnose": (*call).diagnose, "model": (*call).model,
}

// Word is the first argument with which a script calls drey. Its own path follows.
const Word = "as-cmdstan"

// A file ends in its description as JSON, the length of that in so many digits, and the mark.
const (
	lengthDigits = 12
	mark         = " drey as CmdStan\n"
)

// Called returns the file of the tool that a process with some arguments is, its own name the first, and the tool's arguments; "" where it is drey itself.
func Called(args []string) (path string, rest []string) {
	if len(args) > 2 && args[1] == Word {
		return args[2], args[3:]
	}
	own, err := os.Executable()
	if err != nil || strings.TrimSuffix(filepath.Base(own), ".exe") == "drey" {
		return "", nil
	}
	if _, err := readTool(own); err != nil {
		return "", nil
	}
	return own, args[1:]
}

// Main runs the tool of a file, and returns its exit status.
func Main(ctx context.Context, path string, args []string, out, errs io.Writer, remote Remote) int {
	t, err := readTool(path)
	if err == nil {
		err = (&call{tool: t, path: path, ctx: ctx, remote: remote, out: out}).do(tools[t.Kind], args)
	}
	switch {
	case err == nil:
		return 0
	case t.Kind == "model": // clients show the lines that begin so
		_, _ = fmt.Fprintf(errs, "Exception: %v\n", err)
	default:
		_, _ = fmt.Fprintln(errs, err)
	}
	return 1
}

// grace is how long a tool that is interrupted has to end by itself: it may tell a cluster.
const grace = 3 * time.Second

// do returns what a tool does. One that doesn't heed an interruption, as in a long loop of transformed data, is left to the end of the process.
func (c *call) do(tool func(*call, []string) error, args []string) error {
	done := make(chan error, 1)
	go func() { done <- tool(c, args) }()
	select {
	case err := <-done:
		return err
	case <-c.ctx.Done():
	}
	select {
	case err := <-done:
		return err
	case <-time.After(grace):
		return fmt.Errorf("interrupted: %w", context.Cause(c.ctx))
	}
}

// say writes to the standard output. A client that is gone needs nothing of it.
func (c *call) say(format string, args ...any) {
	c.saying.Lock()
	defer c.saying.Unlock()
	_, _ = fmt.Fprintf(c.out, format, args...)
}

func readTool(path string) (t tool, err error) {
	f, err := os.Open(path)
	if err != nil {
		return t, err
	}
	defer f.Close()
	broken := fmt.Errorf("%s is damaged: compile the model again, or run drey stan install", path)
	tail := make([]byte, lengthDigits+len(mark))
	end, err := f.Seek(-int64(len(tail)), io.SeekEnd)
	if err != nil {
		return t, broken
	}
	if _, err := io.ReadFull(f, tail); err != nil || string(tail[lengthDigits:]) != mark {
		return t, broken
	}
	length, err := strconv.ParseInt(string(tail[:lengthDigits]), 10, 64)
	if err != nil || length > end || json.NewDecoder(io.NewSectionReader(f, end-length, length)).Decode(&t) != nil || tools[t.Kind] == nil {
		return t, broken
	}
	return t, nil
}

// write writes the file of a tool, in the place of one that may be running.
func (t tool) write(path string) error {
	// The shell reads no further than exec.
	head := []byte("#!/bin/sh\nexec '" + strings.ReplaceAll(t.Drey, "'", `'\''`) + "' " + Word + ` "$0" "$@"` + "\n")
	if t.Copies {
		var err error
		if head, err = os.ReadFile(t.Drey); err != nil {
			return err
		}
	}
	about, err := json.Marshal(t)
	if err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".drey-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(bytes.Join([][]byte{head, about, fmt.Appendf(nil, "%0*d%s", lengthDigits, len(about), mark)}, nil))
	if err := errors.Join(err, f.Close(), os.Chmod(f.Name(), 0o755)); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
