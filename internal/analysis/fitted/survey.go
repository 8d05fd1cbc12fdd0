package fitted

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/store"
)

// ReadSurvey returns what the survey of a run's data found, or nil if the run stores none.
func ReadSurvey(run *store.Run, dir string) (*dataset.Findings, error) {
	i := slices.IndexFunc(run.Files, func(f store.Input) bool { return f.Name == store.SurveyFile })
	if i < 0 {
		return nil, nil
	}
	text, err := os.ReadFile(filepath.Join(dir, store.SurveyFile))
	if err != nil {
		return nil, err
	}
	if fmt.Sprintf("%x", sha256.Sum256(text)) != run.Files[i].SHA256 {
		return nil, fmt.Errorf("%s: %s was changed", dir, store.SurveyFile)
	}
	findings := new(dataset.Findings)
	if err := json.Unmarshal(text, findings); err != nil {
		return nil, fmt.Errorf("%s: %s: %w", dir, store.SurveyFile, err)
	}
	return findings, nil
}
