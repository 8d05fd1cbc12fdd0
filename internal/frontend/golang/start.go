package golang

import (
	"errors"
	"fmt"
	"os"
	"os/exec"

	"github.com/drey-sampler/drey/internal/frontend/golang/tracer"
)

// Running is a running tracer.
type Running struct {
	*tracer.Client
	cmd *exec.Cmd
	own []*os.File
}

// Start starts a tracer. It gets the arguments of a standalone program, in case the user's code reads them. An
// *exec.ExitError means that it exited without providing a model.
func (b *Built) Start(args []string, files tracer.Files) (*Running, error) {
	read, answers, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	questions, write, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	r := &Running{cmd: exec.Command(b.path, args...), own: []*os.File{read, write}}
	r.cmd.Stdin, r.cmd.Stdout, r.cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	r.cmd.ExtraFiles = []*os.File{questions, answers}
	r.cmd.Env = append(os.Environ(), tracer.PipesVariable+"=3,4")
	if err := r.cmd.Start(); err != nil {
		return nil, err
	}
	if err := errors.Join(questions.Close(), answers.Close()); err != nil {
		return nil, err
	}
	if r.Client, err = tracer.Connect(read, write, files); errors.Is(err, tracer.ErrNone) {
		if ended := r.cmd.Wait(); ended != nil {
			return nil, ended
		}
		return nil, fmt.Errorf("%s: its function main has ended and has not called drey.Main", b.Dir)
	}
	return r, err
}

// Close stops the tracer.
func (r *Running) Close() {
	for _, f := range r.own {
		_ = f.Close() // an idle tracer then exits by itself
	}
	_ = r.cmd.Process.Kill()
	_ = r.cmd.Wait()
}
