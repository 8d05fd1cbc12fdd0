package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/drey-sampler/drey/internal/dev/outcome"
)

// progress is a directory with a file for each step that has passed. If its name is empty, nothing is kept.
type progress string

// passedStep is the content of such a file.
type passedStep struct {
	Elapsed time.Duration
	Tests   []outcome.Test
}

func (p progress) file(command string) string {
	return filepath.Join(string(p), fmt.Sprintf("%x.json", sha256.Sum256([]byte(command))))
}

// load returns the result of a step that passed before an interruption. A step whose file is incomplete runs again.
func (p progress) load(command string) (result, bool) {
	if p == "" {
		return result{}, false
	}
	var s passedStep
	text, err := os.ReadFile(p.file(command))
	if err != nil || json.Unmarshal(text, &s) != nil {
		return result{}, false
	}
	return result{command: command, elapsed: s.Elapsed, tests: s.Tests, earlier: true}, true
}

// save keeps the result of a step that passed. A failure is not kept, since the interruption itself may have caused it.
func (p progress) save(r result) error {
	if p == "" || r.err != nil {
		return nil
	}
	text, err := json.Marshal(passedStep{r.elapsed, r.tests})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(string(p), 0o755); err != nil {
		return err
	}
	return os.WriteFile(p.file(r.command), text, 0o644)
}

// clear forgets the steps of a run that has reached its end, so that the next one runs them all.
func (p progress) clear(results []result) error {
	if p == "" {
		return nil
	}
	for _, r := range results {
		if err := os.RemoveAll(p.file(r.command)); err != nil {
			return err
		}
	}
	return nil
}
