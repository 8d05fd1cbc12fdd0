package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/dev/outcome"
)

// cores is the size of the machine that the list of steps is written for. It is fixed, so that the same steps can overlap
// on every machine.
const cores = 2

// result is what a step did.
type result struct {
	Command string
	Failed  bool
	Elapsed time.Duration
	Tests   []outcome.Test
}

// schedule calls run for the steps in order, each as soon as it has its cores, and waits for all. It leaves out a step if
// mayStart is false by then. say prints a line of the step's output.
func schedule(w io.Writer, steps []step, mayStart func(step) bool, run func(i int, say func(string))) {
	var (
		mu      sync.Mutex // guards w
		running sync.WaitGroup
	)
	busy := make(chan struct{}, cores)
	for i, s := range steps {
		if !mayStart(s) { // waiting for its cores would hold up the shorter steps behind it
			continue
		}
		needed, prefix := cores, ""
		if s.shared {
			needed, prefix = 1, fmt.Sprintf("[%d] ", i+1)
		}
		for range needed {
			busy <- struct{}{}
		}
		free := func() {
			for range needed {
				<-busy
			}
		}
		if !mayStart(s) {
			free()
			continue
		}
		say := func(line string) {
			mu.Lock()
			defer mu.Unlock()
			fmt.Fprintln(w, prefix+line)
		}
		say(fmt.Sprintf("ci: step %d of %d: %s", i+1, len(steps), s.command))
		running.Go(func() {
			defer free()
			run(i, say)
		})
	}
	running.Wait()
}

// runStep runs a command, and passes each line that it prints to say. Go and Python tests record their outcomes in a
// temporary file. Scripts report what they leave out with a line that starts with "skipped: ".
func runStep(command string, say func(string)) result {
	r, start := result{Command: command}, time.Now()
	dir, err := os.MkdirTemp("", "drey-ci-")
	if err != nil {
		say("ci: " + err.Error())
		return result{Command: command, Failed: true}
	}
	defer func() { _ = os.RemoveAll(dir) }()
	path := filepath.Join(dir, "outcomes")
	reader, writer := io.Pipe()
	cmd := exec.Command("sh", "-c", command)
	cmd.Env = append(os.Environ(), outcome.Variable+"="+path)
	cmd.Stdout, cmd.Stderr = writer, writer
	cmd.WaitDelay = time.Minute // a process that a test left behind must not hold up the other steps
	done := make(chan error, 1)
	go func() {
		done <- cmd.Run()
		_ = writer.Close()
	}()
	for lines := bufio.NewReader(reader); ; {
		line, err := lines.ReadString('\n')
		if line == "" && err != nil {
			break
		}
		line = strings.TrimSuffix(line, "\n")
		say(line)
		if strings.HasPrefix(line, "skipped: ") {
			r.Tests = append(r.Tests, outcome.Test{Name: command, Result: outcome.Skip, Reason: line})
		}
	}
	recorded, err := outcome.Read(path)
	r.Tests = append(r.Tests, recorded...)
	r.Failed = errors.Join(<-done, err) != nil
	r.Elapsed = time.Since(start)
	return r
}
