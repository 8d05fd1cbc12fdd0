package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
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
	command string
	err     error
	elapsed time.Duration
	tests   []outcome.Test
	earlier bool // it passed before an interruption
}

// runSteps starts the steps in order, each as soon as it has its cores, and waits for all. Their outcomes pass through
// files in dir. The steps that kept has are not repeated.
func runSteps(w io.Writer, dir string, steps []string, kept progress) []result {
	var (
		mu      sync.Mutex // guards w
		running sync.WaitGroup
	)
	results, busy := make([]result, len(steps)), make(chan struct{}, cores)
	for i, step := range steps {
		command, shared := strings.CutSuffix(strings.TrimSpace(step), "&")
		command = strings.TrimSpace(command)
		if r, ok := kept.load(command); ok {
			results[i] = r
			continue
		}
		needed, prefix := cores, ""
		if shared {
			needed, prefix = 1, fmt.Sprintf("[%d] ", i+1)
		}
		for range needed {
			busy <- struct{}{}
		}
		say := func(line string) {
			mu.Lock()
			defer mu.Unlock()
			fmt.Fprintln(w, prefix+line)
		}
		say(fmt.Sprintf("ci: step %d of %d: %s", i+1, len(steps), command))
		running.Go(func() {
			results[i] = runStep(command, filepath.Join(dir, strconv.Itoa(i)), say)
			if err := kept.save(results[i]); err != nil {
				say("ci: an interrupted run would repeat this step: " + err.Error())
			}
			for range needed {
				<-busy
			}
		})
	}
	running.Wait()
	return results
}

// runStep runs a command, and passes each line that it prints to say. Go and Python tests record their outcomes in the
// file at path. Scripts report what they leave out with a line that starts with "skipped: ".
func runStep(command, path string, say func(string)) result {
	r, start := result{command: command}, time.Now()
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
			r.tests = append(r.tests, outcome.Test{Name: command, Result: outcome.Skip, Reason: line})
		}
	}
	recorded, err := outcome.Read(path)
	r.tests, r.err, r.elapsed = append(r.tests, recorded...), errors.Join(<-done, err), time.Since(start)
	return r
}
