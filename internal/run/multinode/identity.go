package multinode

// This file decides whether two commands make the same run (ADR 0103).

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

const digestPrefix = "sha256:"

// Digest returns the word that stands for some content in Job.Command.
func Digest(content []byte) string { return fmt.Sprintf("%s%x", digestPrefix, sha256.Sum256(content)) }

// ValuesDigest returns the Digest of the data that a model holds in memory, with their factor levels and scaling.
func ValuesDigest(m modeldata.Model) string {
	text := fmt.Appendln(nil, model.DataDigest(m.Columns), m.Statics)
	for _, c := range m.Columns {
		text = fmt.Appendf(text, "%q\n", c.Groups)
		if c.Transform != nil {
			text = fmt.Appendln(text, c.Transform.String())
		}
	}
	return Digest(text)
}

// Documents returns the small input files of a configuration, by the names of their flags.
func Documents(c *plan.Config) map[string]plan.Document {
	return map[string]plan.Document{"init": c.Init, "inverse-mass-matrix": c.InverseMassMatrix, "transport": c.Transport, "saved-map": c.Map}
}

// Names of the parts of a command.
const (
	verbPart  = "the command"
	modelPart = "the model"
	dataPart  = "--data"
	likePart  = "--like"
)

// partsOf returns the words of a Job.Command by name.
func partsOf(command []string) map[string]string {
	if len(command) < 2 {
		return nil
	}
	parts := map[string]string{verbPart: command[0], modelPart: command[1]}
	for _, word := range command[2:] {
		name, value, _ := strings.Cut(word, "=")
		parts[name] = value
	}
	return parts
}

// differences names the parts in which two commands differ.
func differences(a, b []string) []string {
	first, second := partsOf(a), partsOf(b)
	names := slices.AppendSeq(slices.Collect(maps.Keys(first)), maps.Keys(second))
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return first[name] == second[name] })
}

// differencesFrom names the parts in which this task's command differs from a leader's.
func (j *Job) differencesFrom(s *status) []string {
	names := differences(j.Command, s.Command)
	if len(names) == 0 && j.Program != s.Program {
		return []string{modelPart}
	}
	return names
}

// changes names the parts in which this job's command differs from that of the stored run. Two kinds of words may differ
// for the same content, and are compared with the run's copies instead: the paths in a record of format 1, and the
// digest of a data file that was written anew, perhaps with a time stamp.
func (l *Leader) changes(s *state, r *Run) []string {
	names := differences(l.Command, s.record.Command)
	dir := l.planDir(s)
	run, err := store.ReadRun(dir)
	if err != nil || s.record.Format == 0 || (s.stale && !s.shared) {
		return names
	}
	hasPaths := s.record.Format == 1
	now, before := partsOf(l.Command), partsOf(s.record.Command)
	return slices.DeleteFunc(names, func(name string) bool {
		switch {
		case !strings.HasPrefix(now[name], digestPrefix):
			return false
		case name == dataPart:
			return l.hasSameValues(s, r, run)
		case !hasPaths || before[name] == "":
			return false
		case name == modelPart && r.Model.File.Name == "": // a Go program, which replan traces
			return r.Model.Name == run.Model
		case name == modelPart:
			return r.storedText(dir) != nil
		case name == likePart:
			return r.Config.Like == run.Like
		}
		return slices.ContainsFunc(run.Files, func(f store.Input) bool { return digestPrefix+f.SHA256 == now[name] })
	})
}

// planDir returns the run directory that has the plan of the stored run.
func (j *Job) planDir(s *state) string {
	if s.shared {
		return j.path(plannedDir)
	}
	return j.Dir
}

// hasSameValues reports whether the model has the data of a stored run. It binds the run's copy again, because the
// digest in run.json leaves out levels and scaling, and for a Stan program depends on the release.
func (l *Leader) hasSameValues(s *state, r *Run, run *store.Run) bool {
	dir := l.Dir
	if s.shared {
		dir = l.coordinatorsCopy()
	}
	if dir == "" || !exists(filepath.Join(dir, store.DataFile)) { // as for streamed data
		hasData := slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Role == "data" })
		sameKind := hasData || len(r.Model.Columns) == 0
		return s.record.Format == 1 && sameKind && r.Model.SameData(run) == nil // that format has nothing better
	}
	stored, err := r.Reopen(dir)
	return err == nil && ValuesDigest(stored) == ValuesDigest(r.Model)
}

// coordinatorsCopy returns the run directory that the coordinator of an unfinished run keeps, or "".
func (j *Job) coordinatorsCopy() string {
	cluster, _ := currentCluster(j.Dir) // adoptCluster reports the error
	runs := filepath.Join(cluster, "runs")
	entries, _ := os.ReadDir(runs)
	for _, e := range entries {
		if dir := filepath.Join(runs, e.Name()); store.Exists(dir) {
			return dir
		}
	}
	return ""
}

// storedText returns the copy of the model's text in a run directory, or nil if it differs in more than paths.
func (r *Run) storedText(dir string) []byte {
	text, err := os.ReadFile(filepath.Join(dir, r.Model.File.Name))
	if err != nil || r.WithoutPaths(string(text)) != r.WithoutPaths(string(r.Model.File.Text)) {
		return nil
	}
	return text
}

// relocateRows records the current path of streamed data in the run directory, for the commands that read them later.
func (j *Job) relocateRows(m modeldata.Model) error {
	path := filepath.Join(j.Dir, store.DataFilesFile)
	if m.Rows == nil || !exists(path) {
		return nil
	}
	return j.fence.Replace(path, 0o666, m.Rows.Origin().Write)
}
