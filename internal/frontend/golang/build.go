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
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/frontend/golang/tracer"
)

// tag makes package drey one whose Main only traces a model.
const tag = "dreytrace"

// ErrGo says that the go command found a mistake, and has told it.
var ErrGo = errors.New("the model's program can't be built")

// Built is the program of a package.
type Built struct {
	Package
	path  string
	Whole bool // it does everything by itself
}

// Build builds a package: if that is possible, and whole does not ask for more, as a program that only traces its model. What the go command has
// to say is written to messages.
func (p Package) Build(ctx context.Context, whole bool, messages io.Writer) (*Built, error) {
	if _, err := exec.LookPath("go"); err != nil {
		return nil, errors.New("a model in Go is built with the go command, which is not in the PATH: https://go.dev/dl has it")
	}
	if !whole && canTrace {
		var told bytes.Buffer
		path, err := p.build(ctx, &told, tag)
		switch {
		case err == nil:
			traces, err := marked(path)
			return &Built{p, path, !traces}, err
		case !errors.Is(err, ErrGo) || !lacksMore(told.String()):
			_, _ = messages.Write(told.Bytes())
			return nil, err
		}
	}
	path, err := p.build(ctx, messages, "")
	return &Built{p, path, true}, err
}

// lacksMore reports whether errors of the compiler may come from what package drey has only in whole programs.
func lacksMore(told string) bool {
	return strings.Contains(told, "undefined") || strings.Contains(told, "too many errors")
}

// marked reports whether a program only traces its model. One that doesn't call drey.Main does not, nor one with a drey that can't.
func marked(path string) (bool, error) {
	text, err := os.ReadFile(path)
	return bytes.Contains(text, []byte(tracer.Mark)), err
}

// build calls the go command, and returns the path of the program. It is kept, so that the linker has nothing to do when nothing has changed. Others
// may build the same package at the same time: each has a directory of its own to do it in.
func (p Package) build(ctx context.Context, told io.Writer, tags string) (string, error) {
	dir, target, err := p.target()
	if err != nil {
		return "", err
	}
	kept, err := p.place(tags)
	if err != nil {
		return "", err
	}
	into, err := os.MkdirTemp(filepath.Dir(kept), "new-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(into) }() // else it goes with the programs that nobody builds again
	old, err := programIn(kept, "")
	if err != nil {
		return "", err
	}
	if old != "" {
		_ = os.Link(filepath.Join(kept, old), filepath.Join(into, old)) // without it the linker does its work again
	}
	args := []string{"build", "-buildvcs=false", "-ldflags=-s -w", "-o", into + string(filepath.Separator)}
	if tags != "" {
		args = append(args, "-tags="+withOwn(tags))
	}
	cmd := exec.CommandContext(ctx, "go", append(args, target)...)
	says := &messages{to: told, dir: dir, here: userIn()}
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, says, says
	err = cmd.Run()
	says.end()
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
		_ = os.Remove(filepath.Join(kept, old)) // another does, who builds the package under its new name
	}
	path := filepath.Join(kept, built)
	return path, os.Rename(filepath.Join(into, built), path)
}

// programIn returns the name of the program in a directory, "" if there is none: of two the one that is not the old one.
func programIn(dir, old string) (string, error) {
	entries, err := os.ReadDir(dir)
	name := ""
	for _, e := range entries {
		if name == "" || name == old {
			name = e.Name()
		}
	}
	return name, err
}

// withOwn adds the tags that the user builds with.
func withOwn(tags string) string {
	for _, flag := range strings.Fields(os.Getenv("GOFLAGS")) {
		if own, ok := strings.CutPrefix(strings.TrimLeft(flag, "-"), "tags="); ok {
			tags += "," + own
		}
	}
	return tags
}

// unused is how long a program is kept that nobody has built again.
const unused = 30 * 24 * time.Hour

// place returns the directory where the program of the package is kept, and makes it. Programs know by the name go-build that they have no place
// of their own.
func (p Package) place(tags string) (string, error) {
	cache, err := os.UserCacheDir()
	if err == nil {
		err = os.MkdirAll(filepath.Join(cache, "drey"), 0o700)
	}
	if own := os.Getenv("GOCACHE"); err != nil && filepath.IsAbs(own) { // the go command needs no other either
		cache, err = own, nil
	}
	if err != nil {
		return "", fmt.Errorf("no place for the model's program: %w", err)
	}
	all := filepath.Join(cache, "drey", "go-build")
	digest := sha256.Sum256([]byte(filepath.Join(p.Dir, p.file) + "\x00" + tags))
	own := filepath.Join(all, hex.EncodeToString(digest[:8]))
	now := time.Now()
	if os.Chtimes(own, now, now) == nil {
		return own, nil
	}
	clear(all, now.Add(-unused))
	return own, os.MkdirAll(own, 0o700)
}

// clear removes the programs that nobody has built since a time. What can't be removed now is tried again.
func clear(all string, since time.Time) {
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
