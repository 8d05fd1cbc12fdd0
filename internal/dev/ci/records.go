package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// recordsDir has a file for each step of the release test that has run.
const recordsDir = "bin/test-release"

// A record is the last result of a step.
type record struct {
	result
	Commit string
	Ended  time.Time
	Inputs string // their digest, or "" if they changed while the step ran
}

func recordFile(command string) string {
	return filepath.Join(recordsDir, fmt.Sprintf("%x.json", sha256.Sum256([]byte(command))))
}

// loadRecord returns the last result of a step. If its file is missing or incomplete, the step has never run.
func loadRecord(command string) record {
	var r record
	text, err := os.ReadFile(recordFile(command))
	if err != nil || json.Unmarshal(text, &r) != nil {
		return record{result: result{Command: command}}
	}
	return r
}

func (r record) save() error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(recordsDir, 0o755); err != nil {
		return err
	}
	return os.WriteFile(recordFile(r.Command), text, 0o644)
}
