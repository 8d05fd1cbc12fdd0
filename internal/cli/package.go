package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/frontend/golang"
	"github.com/drey-sampler/drey/internal/frontend/golang/tracer"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/model"
)

// withPackages runs a command line, building a Go package first if the line names one or a run of one.
func (c *command) withPackages(ctx context.Context, args []string) error {
	root := c.root()
	p, ok, err := c.packageOf(root, args)
	switch {
	case err != nil:
		return asUsage(err)
	case ok:
		return c.ofPackage(ctx, p)
	}
	err = c.execute(ctx, root, args)
	if other := new(otherProgram); errors.As(err, &other) {
		if p, ok := packageOfRun(other, args); ok {
			return c.ofPackage(ctx, p)
		}
	}
	return err
}

// modelCommands take a model as their argument, which may be a Go package.
var modelCommands = []string{"run", fitCommand, "check", submitCommand, "predict", "graph", "calibrate"}

// packageOf returns the Go package that a command line names as its model.
func (c *command) packageOf(root *cobra.Command, args []string) (p userPackage, ok bool, err error) {
	cmd, rest, err := root.Find(args)
	if err != nil || !slices.Contains(modelCommands, cmd.Name()) {
		return p, false, nil // which is told when the command is called
	}
	i := firstWord(cmd.Flags(), rest)
	if i < 0 || c.isText(rest[i]) || slices.ContainsFunc(c.Models, func(m Model) bool { return m.Name == rest[i] }) {
		return p, false, nil
	}
	if cmd.Name() == "predict" && takesRun(rest, rest[i]) || cmd.Name() == "calibrate" && takesRun(nil, rest[i]) {
		return p, false, nil
	}
	p.word, p.args = rest[i], slices.Concat(strings.Fields(cmd.CommandPath())[1:], rest[:i], rest[i+1:])
	p.Package, ok, err = golang.Open(p.word)
	return p, ok, err
}

// takesRun reports whether predict's argument is a run rather than a package. Both are directories.
func takesRun(args []string, word string) bool {
	_, err := os.Stat(filepath.Join(word, "run.json"))
	return err == nil || objectstore.IsURL(word) || slices.ContainsFunc(args, func(a string) bool { return a == "--cluster" || strings.HasPrefix(a, "--cluster=") })
}

// userPackage is a package with a model, and the arguments to pass to its program.
type userPackage struct {
	golang.Package
	word string // that names it, "" where a run does
	args []string
}

// firstWord returns the index of the first positional argument, or -1.
func firstWord(flags *pflag.FlagSet, args []string) int {
	for i := 0; i < len(args); i++ {
		name, long := strings.CutPrefix(args[i], "--")
		switch {
		case args[i] == "--":
			return -1
		case !strings.HasPrefix(args[i], "-") || args[i] == "-":
			return i
		case long && !strings.Contains(name, "="):
			if f := flags.Lookup(name); f != nil && f.NoOptDefVal == "" {
				i++
			}
		}
	}
	return -1
}

// otherProgram is the error for a run whose model is in a user's Go program.
type otherProgram struct {
	error
	run *store.Run
	dir string
}

func (o *otherProgram) Unwrap() error { return o.error }

// packageOfRun finds the package that made a run, in the module of the working directory or of the run.
func packageOfRun(o *otherProgram, args []string) (userPackage, bool) {
	for _, dir := range []string{".", o.dir} {
		if p, ok := golang.Find(o.run.Program.ImportPath, dir); ok {
			return userPackage{Package: p, args: args}, true
		}
	}
	return userPackage{}, false
}

// ended carries the exit status of a child process that has already printed its error.
type ended struct{ status int }

func (e *ended) Error() string { return fmt.Sprintf("exit status %d", e.status) }

// ofPackage builds a package and runs the command line on its model: in this process if the package builds as a tracer,
// or else by executing the package's standalone program.
func (c *command) ofPackage(ctx context.Context, p userPackage) error {
	quiet := outputFlags{quiet: slices.ContainsFunc(p.args, func(a string) bool { return a == "--quiet" || a == "--json" || strings.HasPrefix(a, "--progress") })}
	if err := p.AdaptModule(ctx, c.Source, c.Err); err != nil {
		return err
	}
	for whole := false; ; whole = true {
		end := c.busy(quiet, "building the model")
		var told bytes.Buffer // what the terminal shows meanwhile would cover it
		built, err := p.Build(ctx, whole, &told)
		end()
		_, _ = c.Err.Write(told.Bytes())
		if errors.Is(err, golang.ErrGo) {
			return &ended{ExitFailed}
		}
		if err != nil {
			return asUsage(err)
		}
		if built.Whole {
			return asEnded(built.Become(p.args, golang.PackageVariable+"="+p.Dir))
		}
		c.began = time.Now() // as a program of its own would count
		running, err := built.Start(p.args, tracer.Files{Read: func(path string) (model.Data, error) { return ReadData(golang.DataPath(path, p.Dir)) }, Parse: source.ParseData})
		if err != nil {
			return asEnded(err)
		}
		defer running.Close()
		if running.Protocol != tracer.Protocol || running.Drey != build.Drey() {
			if !quiet.quiet {
				c.note(otherVersion(running.Drey))
			}
			running.Close()
			continue
		}
		return c.sampleOf(ctx, running, p)
	}
}

// otherVersion returns the note for a module that requires another version of drey.
func otherVersion(theirs string) string {
	note := fmt.Sprintf("Note: the module of the model has drey %s, this is %s. The module's own samples, which takes longer to build", theirs, build.Drey())
	if release := build.Release(); release != "" {
		note += fmt.Sprintf(": go get %s@%s there makes them one", build.ModulePath, release)
	}
	return note + "."
}

// asEnded passes on the exit status of a child process.
func asEnded(err error) error {
	if exit := new(exec.ExitError); errors.As(err, &exit) {
		return &ended{exit.ExitCode()}
	}
	return err
}

// sampleOf runs the command line with the model of a running tracer.
func (c *command) sampleOf(ctx context.Context, r *golang.Running, p userPackage) error {
	if r.Problem != "" {
		return usage("%s", r.Problem)
	}
	run, err := r.Run()
	if err != nil {
		return err
	}
	m := Model{Name: r.Model, New: r.Function.New, NewOfParts: r.Function.NewOfParts, Function: &r.Function}
	switch {
	case r.DataFile != "":
		m.DataSource = filepath.Base(r.DataFile)
		m.DataPath = golang.DataPath(r.DataFile, p.Dir)
		m.Data = func() (model.Data, error) { return ReadData(golang.DataPath(r.DataFile, p.Dir)) }
	case r.DataFunc:
		m.Data = r.Load
	}
	c.Program = &Program{
		Name: c.Name, Models: []Model{m}, Config: plan.Config{Run: run}, Precision: r.Precision,
		user: &store.Program{Name: r.Program, ImportPath: r.ImportPath}, packageArg: p.word,
		Daemons: c.Daemons,
	}
	return c.execute(ctx, c.root(), p.args)
}
