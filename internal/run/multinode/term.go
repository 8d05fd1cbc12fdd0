package multinode

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// Leaders are elected without file locks, which several parallel file systems keep per node. A task claims the next
// term by renaming a directory, which only one can do, and then proves that it is alive by rewriting a file in it.
// Followers count the time without a change themselves, so the nodes' clocks need not agree.

const (
	beatInterval = time.Second
	// silentTime is how long a leader may be silent before another task takes over. It allows for a file server that
	// stalls, and is a little longer than a worker's lease.
	silentTime = dirlock.SilentTime
)

// Names in a term's directory.
const (
	termPrefix = "term-"
	statusFile = "leader.json"
	certsDir   = "certs"   // readable only by the user, and removed with the term's end
	tasksDir   = "tasks"   // a log for each follower, which also announces it
	workersDir = "workers" // an empty file for each follower whose worker runs
)

// How a term has ended.
const (
	done        = "done"
	failed      = "failed"
	interrupted = "interrupted" // another task may take over
)

// status is what a leader tells its followers.
type status struct {
	Task    Task     `json:"task"`
	Host    string   `json:"host"`
	Command []string `json:"command"`
	Program string   `json:"program,omitempty"`
	Beat    int      `json:"beat"`

	Addresses []string `json:"addresses,omitempty"` // HOST:PORT of its coordinator, while it wants workers
	Alone     bool     `json:"alone,omitempty"`     // it will not want any
	Ended     string   `json:"ended,omitempty"`
	Error     string   `json:"error,omitempty"`
	Exit      int      `json:"exit,omitempty"` // its exit status, if it has failed
}

func (s *status) who() string { return fmt.Sprintf("task %d on %s", s.Task.Rank, s.Host) }

// term is the time of one leader. Terms are numbered from 1.
type term struct {
	run    string // the run directory
	number int
}

func (t term) path(names ...string) string {
	return filepath.Join(append([]string{folder(t.run), termPrefix + strconv.Itoa(t.number)}, names...)...)
}

// terms lists the terms of a run directory. Listing, unlike looking up a name, makes an NFS client revalidate its cache.
func terms(run string) (out []term, err error) {
	entries, err := os.ReadDir(folder(run))
	for _, e := range entries {
		if digits, ok := strings.CutPrefix(e.Name(), termPrefix); ok {
			if n, err := strconv.Atoi(digits); err == nil {
				out = append(out, term{run, n})
			}
		}
	}
	return out, err
}

// latestTerm returns the term with the highest number, which is 0 if there is none.
func latestTerm(run string) (term, error) {
	all, err := terms(run)
	last := term{run: run}
	for _, t := range all {
		last.number = max(last.number, t.number)
	}
	return last, err
}

// isOver reports whether a later term has begun.
func (t term) isOver() bool {
	last, err := latestTerm(t.run)
	return err == nil && last.number > t.number
}

// read returns the leader's status, and false if it can't be read just now.
func (t term) read() (s status, ok bool) {
	text, err := os.ReadFile(t.path(statusFile))
	return s, err == nil && json.Unmarshal(text, &s) == nil
}

// isRecent reports whether the leader has written within silentTime, by this machine's clock.
func (t term) isRecent() bool {
	info, err := os.Stat(t.path(statusFile))
	return err == nil && time.Since(info.ModTime()) < silentTime
}

// count returns the number of files in tasksDir or workersDir.
func (t term) count(dir string) int {
	entries, _ := os.ReadDir(t.path(dir))
	return len(entries)
}

// begin claims the term, and removes the earlier ones. It returns false if another task was faster.
func (t term) begin(s status) (bool, error) {
	claim := filepath.Join(folder(t.run), "claim-"+rand.Text())
	defer os.RemoveAll(claim)
	err := errors.Join(os.MkdirAll(filepath.Join(claim, tasksDir), 0o755), os.MkdirAll(filepath.Join(claim, workersDir), 0o755))
	if err = errors.Join(err, writeJSON(filepath.Join(claim, statusFile), s)); err != nil {
		return false, err
	}
	renamed := os.Rename(claim, t.path())
	all, err := terms(t.run)
	if err != nil {
		return false, err
	}
	for _, other := range all {
		if other.number > t.number || other == t && renamed != nil { // the former has removed an earlier t
			return false, nil
		}
	}
	if renamed != nil {
		return false, renamed
	}
	for _, other := range all {
		if other != t {
			_ = os.RemoveAll(other.path()) // fails on NFS while a follower has its log open; the next leader tries again
		}
	}
	return true, nil
}

// writeJSON replaces a file atomically.
func writeJSON(path string, value any) error {
	text, err := json.Marshal(value)
	if err == nil {
		err = os.WriteFile(path+".tmp", append(text, '\n'), 0o644)
	}
	if err != nil {
		return err
	}
	return os.Rename(path+".tmp", path)
}
