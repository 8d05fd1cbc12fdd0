// Package outcome records the outcomes of tests in a file, so that CI can tell which tests no step ran. The file has one
// JSON object per line; python/tests/conftest.py writes it too.
package outcome

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// Variable is the environment variable that names the file.
const Variable = "DREY_OUTCOMES"

// Result is how a test ended, in the words of go test -json.
type Result string

// The results.
const (
	Pass Result = "pass"
	Fail Result = "fail"
	Skip Result = "skip"
)

// Test is the outcome of a test or subtest.
type Test struct {
	Name   string `json:"name"` // with its package or file
	Result Result `json:"result"`
	Reason string `json:"reason,omitempty"` // of a skip, or of a Go test's failure
}

// Append adds tests to the file at path, which it creates if necessary.
func Append(path string, tests []Test) error {
	var text bytes.Buffer
	for _, t := range tests {
		if err := json.NewEncoder(&text).Encode(t); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(text.Bytes())
	return errors.Join(err, f.Close())
}

// Read returns the tests in the file at path, and none if there is no such file.
func Read(path string) ([]Test, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var tests []Test
	for line := range bytes.Lines(text) {
		var t Test
		if err := json.Unmarshal(line, &t); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, len(tests)+1, err)
		}
		tests = append(tests, t)
	}
	return tests, nil
}
