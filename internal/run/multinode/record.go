package multinode

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
)

// Names in a job's folder that outlive a term.
const (
	recordFile  = "job.json"
	clusterDir  = "cluster"  // begins the name of a coordinator's directory, which stays until the run is complete
	plannedDir  = "planned"  // a run directory without draws, written once the run has been submitted
	downloadDir = "download" // the run on its way from the coordinator into the run directory
)

// recordFormat is the version of the folder's layout. In format 1, a command has paths instead of digests.
const recordFormat = 2

// record says which command the run in a directory belongs to.
type record struct {
	Format  int      `json:"format"`
	Command []string `json:"command"`
	// Replaces is the ID of the run that was there before. That run stays until the new one has been planned.
	Replaces string `json:"replaces,omitempty"`
	Failed   bool   `json:"failed,omitempty"` // the coordinator's run has failed
}

func (j *Job) path(name string) string { return filepath.Join(folder(j.Dir), name) }

// state is what earlier jobs have left in the run directory.
type state struct {
	record record     // zero if there is none
	run    *store.Run // nil if the directory has none
	shared bool       // a coordinator has an unfinished run
	same   bool       // this job's command began the latest run
	stale  bool       // run is from before that
	failed bool       // the latest run has failed
}

func (s *state) isEmpty() bool { return s.run == nil && !s.shared }

// canContinue reports whether this job's command has begun a run.
func (s *state) canContinue() bool { return s.same && (s.shared || s.run != nil && !s.stale) }

// isComplete reports whether the latest run has all its draws.
func (s *state) isComplete() bool { return s.run != nil && !s.stale && s.run.State == store.Done }

// hasResult reports whether the latest run has ended with draws that a user may have seen.
func (s *state) hasResult() bool {
	return s.run != nil && !s.stale && (s.run.State == store.Done || s.run.StoppedAfter != "")
}

func (j *Job) readState() (s state, err error) {
	var r record
	text, err := os.ReadFile(j.path(recordFile))
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return s, fmt.Errorf("%s: %w; drey rm %s removes the run", j.path(recordFile), err, j.Dir)
	case r.Format > recordFormat:
		return s, fmt.Errorf("%s has format %d, and this drey reads up to %d: upgrade drey", j.path(recordFile), r.Format, recordFormat)
	}
	if store.Exists(j.Dir) {
		if s.run, err = store.ReadRun(j.Dir); err != nil && !j.Overwrite {
			return s, err
		}
	}
	s.shared, s.same = store.Exists(j.path(plannedDir)), slices.Equal(r.Command, j.Command)
	s.record = r
	s.stale = s.run != nil && s.run.ID == r.Replaces
	s.failed = r.Failed || s.run != nil && !s.stale && s.run.State == store.Failed
	return s, nil
}

// recordStart records that this job's command begins a new run, in place of any that is there.
func (j *Job) recordStart() error {
	r := record{Format: recordFormat, Command: j.Command}
	if old, err := store.ReadRun(j.Dir); err == nil {
		r.Replaces = old.ID
	}
	if err := j.removeCluster(); err != nil {
		return err
	}
	return j.writeRecord(r)
}

func (j *Job) writeRecord(r record) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return j.replaceFile(recordFile, append(text, '\n'))
}

// recordPlan keeps what a later job needs to verify its model and to repeat the plan. It leaves out the data.
func (l *Leader) recordPlan(p *prepared.Sampler) error {
	run, copies, err := p.Describe()
	if err != nil {
		return err
	}
	copies = slices.DeleteFunc(copies, func(c store.Copy) bool { return c.Name == store.DataFile || c.Name == modeldata.SpoolFile })
	own := filepath.Join(l.cluster, plannedDir)
	w, err := store.CreateBlocks(own, run, copies, p.Packs(), false, store.Options{})
	if err != nil {
		return err
	}
	return errors.Join(w.Close(), l.install(own, l.path(plannedDir)))
}
