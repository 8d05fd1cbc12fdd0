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

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
)

// Options are the settings of an installation. Each model keeps a copy.
type Options struct {
	Cluster  string `json:"cluster,omitempty"` // runs the sample method; "" for this machine
	Certs    string `json:"certs,omitempty"`
	Defaults string `json:"defaults"` // StanDefaults or DreyDefaults; in a stored description, "" means StanDefaults
}

// Whose defaults apply to the arguments that a client leaves unset.
const (
	StanDefaults = "stan" // always NUTS, with Stan's metric, warmup and target acceptance rate
	DreyDefaults = "drey" // the plan of drey run
)

// tool is the description that is appended to the executable of a tool or model.
type tool struct {
	Kind string `json:"kind"` // a key of tools
	Drey string `json:"drey"` // path of the drey executable
	Options
	// Copies is set if the executables are copies of drey rather than shell scripts that call it. Windows can't run
	// scripts.
	Copies bool `json:"copies,omitempty"`

	// The remaining fields are set for models only.
	Name    string `json:"name,omitempty"`
	Text    string `json:"text,omitempty"`
	Threads bool   `json:"threads,omitempty"` // built with STAN_THREADS, so clients may request several chains
}

// Remote samples a model on a cluster and downloads the run into cfg.Dir. It reports the completed fraction to done.
type Remote func(ctx context.Context, cluster, certs string, cfg plan.Config, m modeldata.Model, done func(share float64)) error

// invocation is one execution of a tool or model.
type invocation struct {
	tool
	path   string                           // of the executable; "" for a request that a host is handling
	shared func(*run) (*loadedModel, error) // returns the host's shared model, for such a request
	ctx    context.Context
	remote Remote
	outMu  sync.Mutex // guards out
	out    io.Writer
	errs   io.Writer // for warnings; nil for a request that a host is handling
}

var tools = map[string]func(c *invocation, args []string) error{
	"make": (*invocation).make, "stanc": (*invocation).stanc, "stansummary": (*invocation).stansummary, "diagnose": (*invocation).diagnose, "model": (*invocation).model,
}

// Subcommand is the first argument with which a tool's script calls drey. The script's path follows.
const Subcommand = "as-cmdstan"

// An executable ends with its description as JSON, the length of that in lengthDigits digits, and trailerMagic.
const (
	lengthDigits = 12
	trailerMagic = " drey as CmdStan\n"
)

// Called determines from os.Args whether this process is one of the tools. It returns the tool's path and arguments, or
// "" if the process is plain drey.
func Called(args []string) (path string, rest []string) {
	if len(args) > 2 && args[1] == Subcommand {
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

// Main runs the tool at path and returns its exit status.
func Main(ctx context.Context, path string, args []string, out, errs io.Writer, remote Remote) int {
	t, err := readTool(path)
	if err == nil {
		err = (&invocation{tool: t, path: path, ctx: ctx, remote: remote, out: out, errs: errs}).do(tools[t.Kind], args)
	}
	switch {
	case err == nil:
		return 0
	case t.Kind == "model": // clients display the lines with this prefix
		_, _ = fmt.Fprintf(errs, "Exception: %v\n", err)
	default:
		_, _ = fmt.Fprintln(errs, err)
	}
	return 1
}

// grace is how long an interrupted tool has to finish, for example to notify a cluster.
const grace = 3 * time.Second

// do runs a tool and returns its error. A tool that ignores an interruption, as in a long loop in transformed data, is
// abandoned and ends with the process.
func (c *invocation) do(tool func(*invocation, []string) error, args []string) error {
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

// printf writes to standard output. It ignores errors, since the client may be gone.
func (c *invocation) printf(format string, args ...any) {
	c.outMu.Lock()
	defer c.outMu.Unlock()
	_, _ = fmt.Fprintf(c.out, format, args...)
}

func readTool(path string) (t tool, err error) {
	f, err := os.Open(path)
	if err != nil {
		return t, err
	}
	defer f.Close()
	broken := fmt.Errorf("%s is damaged: compile the model again, or run drey stan install", path)
	tail := make([]byte, lengthDigits+len(trailerMagic))
	end, err := f.Seek(-int64(len(tail)), io.SeekEnd)
	if err != nil {
		return t, broken
	}
	if _, err := io.ReadFull(f, tail); err != nil || string(tail[lengthDigits:]) != trailerMagic {
		return t, broken
	}
	length, err := strconv.ParseInt(string(tail[:lengthDigits]), 10, 64)
	if err != nil || length > end || json.NewDecoder(io.NewSectionReader(f, end-length, length)).Decode(&t) != nil || tools[t.Kind] == nil {
		return t, broken
	}
	return t, nil
}

// write writes a tool's executable atomically, since the old one may be running.
func (t tool) write(path string) error {
	// The shell stops reading at exec.
	head := []byte("#!/bin/sh\nexec '" + strings.ReplaceAll(t.Drey, "'", `'\''`) + "' " + Subcommand + ` "$0" "$@"` + "\n")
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
	_, err = f.Write(bytes.Join([][]byte{head, about, fmt.Appendf(nil, "%0*d%s", lengthDigits, len(about), trailerMagic)}, nil))
	if err := errors.Join(err, f.Close(), os.Chmod(f.Name(), 0o755)); err != nil {
		return err
	}
	return store.OS{}.Rename(f.Name(), path)
}
