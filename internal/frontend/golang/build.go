package golang

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/frontend/golang/tracer"
	"github.com/drey-sampler/drey/internal/system/desktop"
)

// tag selects the variant of package drey whose Main only traces the model.
const tag = "dreytrace"

// ErrGo means that the go command failed and has already printed why.
var ErrGo = errors.New("the model's program can't be built")

// Built is the executable of a package.
type Built struct {
	Package
	path  string
	Whole bool // standalone, not a tracer
}

// Build compiles the package as a tracer if it can, and as a standalone program if it can't or if whole is set. The go
// command's output is written to messages.
func (p Package) Build(ctx context.Context, whole bool, messages io.Writer) (*Built, error) {
	if _, err := exec.LookPath("go"); err != nil {
		return nil, errors.New("a model in Go is built with the go command, which is not in the PATH: https://go.dev/dl has it")
	}
	if !whole && canTrace {
		var output bytes.Buffer
		path, err := p.build(ctx, &output, tag)
		switch {
		case err == nil:
			traces, err := isTracer(path)
			return &Built{p, path, !traces}, err
		case !errors.Is(err, ErrGo) || !needsFullAPI(output.String()):
			_, _ = messages.Write(output.Bytes())
			return nil, err
		}
	}
	path, err := p.build(ctx, messages, "")
	return &Built{p, path, true}, err
}

// needsFullAPI reports whether compiler errors may be due to names that package drey lacks under the tracer's build
// tag.
func needsFullAPI(output string) bool {
	return strings.Contains(output, "undefined") || strings.Contains(output, "too many errors")
}

// isTracer reports whether an executable is a tracer. It is not if it doesn't call drey.Main, or uses a drey without
// tracers.
func isTracer(path string) (bool, error) {
	text, err := os.ReadFile(path)
	return bytes.Contains(text, []byte(tracer.Mark)), err
}

// build runs go build and returns the path of the executable, which is cached so that an unchanged package is not
// linked again. Each build has its own output directory, since other processes may build the same package.
func (p Package) build(ctx context.Context, output io.Writer, tags string) (string, error) {
	dir, target, err := p.target()
	if err != nil {
		return "", err
	}
	cached, err := p.cachedDir(tags)
	if err != nil {
		return "", err
	}
	into, err := os.MkdirTemp(filepath.Dir(cached), "new-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(into) }() // evict removes it otherwise
	old, err := programIn(cached, "")
	if err != nil {
		return "", err
	}
	if old != "" {
		_ = os.Link(filepath.Join(cached, old), filepath.Join(into, old)) // lets go build skip an unchanged link
	}
	args := []string{"build", "-buildvcs=false", "-ldflags=-s -w", "-o", into + string(filepath.Separator)}
	if tags != "" {
		args = append(args, "-tags="+withUserTags(tags))
	}
	if p.modfile != "" {
		args = append(args, "-modfile="+p.modfile, "-mod=mod") // this drey may need other versions than go.mod lists
	}
	cmd := exec.CommandContext(ctx, "go", append(args, target)...)
	filter := &compilerOutput{to: output, dir: dir, here: workingDir()}
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, filter, filter
	cmd.Env = append(cmd.Environ(), fmt.Sprint("GOMAXPROCS=", runtime.GOMAXPROCS(0))) // a batch job may have fewer cores than its node
	err = cmd.Run()
	filter.end()
	if err != nil {
		if ctx.Err() != nil {
			return "", context.Cause(ctx)
		}
		if exit := new(exec.ExitError); errors.As(err, &exit) {
			err = ErrGo
		}
		return "", err
	}
	built, err := programIn(into, old)
	if err != nil {
		return "", err
	}
	if built == "" {
		return "", fmt.Errorf("the go command has built no program of %s", filepath.Join(p.Dir, p.file))
	}
	if old != "" && old != built {
		_ = os.Remove(filepath.Join(cached, old)) // a concurrent build may have removed it
	}
	path := filepath.Join(cached, built)
	return path, os.Rename(filepath.Join(into, built), path)
}

// programIn returns the name of the executable in dir, or "". Of two, it returns the one not named old.
func programIn(dir, old string) (string, error) {
	entries, err := desktop.ReadDir(dir)
	name := ""
	for _, e := range entries {
		if name == "" || name == old {
			name = e.Name()
		}
	}
	return name, err
}

// withUserTags adds the build tags of GOFLAGS, which -tags would otherwise override.
func withUserTags(tags string) string {
	for _, flag := range strings.Fields(os.Getenv("GOFLAGS")) {
		if own, ok := strings.CutPrefix(strings.TrimLeft(flag, "-"), "tags="); ok {
			tags += "," + own
		}
	}
	return tags
}

// maxIdle is how long an executable stays cached after its last use.
const maxIdle = 30 * 24 * time.Hour

// cachedDir creates and returns the cache directory for one variant of the package. The name go-build in its path tells
// a program that it is a temporary build, as with go run.
func (p Package) cachedDir(tags string) (string, error) {
	all, err := cacheDir("go-build")
	if err != nil {
		return "", err
	}
	digest := sha256.Sum256([]byte(filepath.Join(p.Dir, p.file) + "\x00" + tags))
	own := filepath.Join(all, hex.EncodeToString(digest[:8]))
	now := time.Now()
	if os.Chtimes(own, now, now) == nil {
		return own, nil
	}
	evict(all, now.Add(-maxIdle))
	return own, os.MkdirAll(own, 0o700)
}

// evict removes the cached directories last used before since. Failures are ignored: the next call tries again.
func evict(all string, since time.Time) {
	entries, err := os.ReadDir(all)
	if err != nil {
		return
	}
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.ModTime().Before(since) {
			_ = os.RemoveAll(filepath.Join(all, e.Name()))
		}
	}
}
