package fitted

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// ReadSurvey returns what the survey of a run's data found, or nil if the run stores none.
func ReadSurvey(run *store.Run, dir string) (*dataset.Findings, error) {
	if !Keeps(run, store.SurveyFile) {
		return nil, nil
	}
	findings := new(dataset.Findings)
	if err := readInput(run, dir, store.SurveyFile, findings); err != nil {
		return nil, err
	}
	return findings, nil
}

// readInput verifies and decodes a JSON file that the run keeps.
func readInput(run *store.Run, dir, name string, into any) error {
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		return err
	}
	digest := fmt.Sprintf("%x", sha256.Sum256(text))
	if !slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Name == name && f.SHA256 == digest }) {
		return fmt.Errorf("%s: %s was changed", dir, name)
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s: %s: %w", dir, name, err)
	}
	return nil
}
