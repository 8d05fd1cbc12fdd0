package fixedruns

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/store"
)

// A Drey returns the command that runs a build of drey with some arguments.
type Drey func(args ...string) *exec.Cmd

// Report makes the run in the directory of WriteInputs, and returns the digests of its warmup and draws and then its warnings,
// one to a line. It is an error if the run did not take its route.
func (r Run) Report(drey Drey, inputs string) (string, error) {
	// A warning may name the run's directory, so that is the same for all builds.
	dir := filepath.Join(inputs, r.Name)
	if err := os.RemoveAll(dir); err != nil {
		return "", err
	}
	cmd := drey(r.arguments()...)
	cmd.Dir = inputs
	var said strings.Builder
	cmd.Stderr = &said
	printed, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &said)
	}
	var summary struct{ Advice *[]string }
	if err := json.Unmarshal(printed, &summary); err != nil || summary.Advice == nil {
		return "", fmt.Errorf("%s printed no summary with a list of warnings:\n%s", cmd, printed)
	}
	digests, err := r.digests(dir)
	if err != nil {
		return "", err
	}
	return strings.Join(append(digests, *summary.Advice...), "\n") + "\n", nil
}

func (r Run) arguments() []string {
	common := "--json --quiet --seed 1 --draws 100" // fewer draws get no diagnostics
	if r.flags != lockstep {
		common += " --chains 2 --warmup 100 --save-warmup"
	}
	return slices.Concat([]string{"run"}, r.model, []string{"--out", r.Name}, strings.Fields(common), strings.Fields(r.flags))
}

// digests checks the route of the run in dir, and returns a line for each phase.
func (r Run) digests(dir string) ([]string, error) {
	stored, err := store.Open(dir)
	if err != nil {
		return nil, err
	}
	defer stored.Close()
	for _, taken := range r.route {
		if err := taken(stored.Run(), dir); err != nil {
			return nil, fmt.Errorf("the run %s took another route, and needs another model or flags: %w", r.Name, err)
		}
	}
	var lines []string
	for _, phase := range []store.Phase{store.Warmup, store.Sampling} {
		digest, err := stored.Digest(phase)
		if err != nil {
			return nil, err
		}
		lines = append(lines, fmt.Sprintf("%v: %s", phase, digest))
	}
	return lines, nil
}
