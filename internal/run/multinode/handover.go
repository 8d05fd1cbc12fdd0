package multinode

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// A deposed leader may wake at any time, with its coordinator's files open and locked. Two leaders therefore never share
// a coordinator's directory: each starts from a snapshot of the last. Everything else in the run directory is changed
// through the leader's fence.

// currentFile names the coordinator's directory that counts. Without it, as in format 1, that is clusterDir.
const currentFile = "coordinator"

// currentCluster returns the path of the coordinator's directory that counts. It need not exist.
func currentCluster(run string) (string, error) {
	name, err := os.ReadFile(filepath.Join(folder(run), currentFile))
	if errors.Is(err, fs.ErrNotExist) {
		name, err = []byte(clusterDir), nil
	}
	return filepath.Join(folder(run), filepath.Base(string(name))), err
}

// hasCluster reports whether a coordinator has begun a run that is not complete.
func hasCluster(run string) bool {
	dir, err := currentCluster(run)
	return err == nil && exists(dir)
}

// replaceFile durably replaces a file in the job's folder.
func (j *Job) replaceFile(name string, content []byte) error {
	err := j.fence.Replace(j.path(name), 0o644, func(out io.Writer) error {
		_, err := out.Write(content)
		return err
	})
	return errors.Join(err, store.OS{}.SyncDir(folder(j.Dir)))
}

// adoptCluster gives this leader its own coordinator's directory, with the state of the last.
func (l *Leader) adoptCluster(ctx context.Context) error {
	last, err := currentCluster(l.Dir)
	if err != nil {
		return err
	}
	name := fmt.Sprintf("%s-%.8s", clusterDir, rand.Text())
	l.cluster = l.path(name)
	if exists(last) {
		err = snapshot(ctx, last, l.cluster)
	}
	if err == nil {
		err = l.replaceFile(currentFile, []byte(name))
	}
	if err != nil {
		return err
	}
	return l.removeClustersExcept(name)
}

// removeCluster removes a coordinator's run. The plan goes first, so that what an interruption leaves does not count.
func (j *Job) removeCluster() error {
	if err := j.fence.RemoveAll(j.path(plannedDir)); err != nil {
		return err
	}
	return errors.Join(j.removeClustersExcept(""), j.fence.RemoveAll(j.path(currentFile)))
}

func (j *Job) removeClustersExcept(kept string) error {
	entries, err := os.ReadDir(folder(j.Dir))
	for _, e := range entries {
		isCluster := strings.HasPrefix(e.Name(), clusterDir) || e.Name() == downloadDir // as in format 1
		if isCluster && e.Name() != kept {
			err = errors.Join(err, j.fence.RemoveAll(j.path(e.Name())))
		}
	}
	return err
}

// removeLeftovers removes what a deposed leader may have written since its successor cleaned up.
func (l *Leader) removeLeftovers() {
	_ = os.RemoveAll(l.term.path()) // the next leader tries again
	if current, err := currentCluster(l.Dir); err == nil && l.cluster != "" && current != l.cluster {
		_ = os.RemoveAll(l.cluster)
	}
}

// install moves a run from the leader's own directory to a shared one. It syncs the files, since they will be the only
// copy, and moves run.json last.
func (j *Job) install(from, to string) error {
	const runFile = "run.json"
	entries, err := os.ReadDir(from)
	if err = errors.Join(err, os.MkdirAll(to, 0o755)); err != nil {
		return err
	}
	var names []string
	for _, e := range entries {
		if e.Name() != runFile && store.IsRunFile(e.Name()) {
			names = append(names, e.Name())
		}
	}
	for _, name := range append(names, runFile) {
		path := filepath.Join(from, name)
		if err := errors.Join(syncPath(path), j.fence.Move(path, filepath.Join(to, name))); err != nil {
			return err
		}
	}
	return errors.Join(store.OS{}.SyncDir(to), store.OS{}.SyncDir(folder(j.Dir)), os.RemoveAll(from))
}

func syncPath(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// fileVersion identifies the content of a file, which coordinators only append to or replace.
type fileVersion struct {
	name     string // with slashes
	isDir    bool
	size     int64
	modified int64 // in nanoseconds
}

// snapshot copies a coordinator's directory as a crash could have left it: it repeats the copy until nothing has
// changed meanwhile. A deposed leader that wakes stops writing within seconds.
func snapshot(ctx context.Context, from, to string) (err error) {
	for waited := time.Duration(0); waited < 3*silentTime; waited += beatInterval {
		before, listed := listVersions(from)
		err = errors.Join(listed, os.RemoveAll(to), copyFiles(from, to, before))
		after, listed := listVersions(from)
		if listed == nil && slices.Equal(before, after) {
			return err
		}
		err = errors.Join(fmt.Errorf("%s keeps changing: stop the process that writes it", from), listed)
		if concurrent.Sleep(ctx, beatInterval) != nil {
			return context.Cause(ctx)
		}
	}
	return err
}

// listVersions lists the files and directories that hold a coordinator's state, each directory before its content.
func listVersions(dir string) (out []fileVersion, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && (e.Name() == dirlock.Folder || slices.Contains([]string{downloadDir, plannedDir, "fetching"}, name)):
			return fs.SkipDir
		case e.IsDir():
			out = append(out, fileVersion{name: name, isDir: true})
			return nil
		case strings.HasPrefix(e.Name(), "."), strings.HasSuffix(name, ".tmp"): // also locks, and NFS's deleted files
			return nil
		}
		f, err := os.Open(filepath.Join(dir, name)) // unlike stat, this makes an NFS client revalidate its cache
		if err != nil {
			return err
		}
		defer f.Close()
		info, err := f.Stat()
		if err == nil {
			out = append(out, fileVersion{name: name, size: info.Size(), modified: info.ModTime().UnixNano()})
		}
		return err
	})
	return out, err
}

// copyFiles makes a durable copy. Draws and objects never change in place, so hard links do for them.
func copyFiles(from, to string, files []fileVersion) (err error) {
	for _, f := range files {
		source, target := filepath.Join(from, f.name), filepath.Join(to, f.name)
		immutable := strings.HasPrefix(f.name, "runs/") || strings.HasPrefix(f.name, "objects/")
		switch {
		case f.isDir:
			err = os.Mkdir(target, 0o755)
		case !immutable || os.Link(source, target) != nil:
			err = dirlock.Unfenced.Copy(source, target)
		}
		if err != nil {
			return err
		}
	}
	for _, f := range files {
		if f.isDir {
			err = errors.Join(err, store.OS{}.SyncDir(filepath.Join(to, f.name)))
		}
	}
	return err
}
