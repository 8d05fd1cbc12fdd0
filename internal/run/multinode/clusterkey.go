package multinode

// This file lets a run directory remember the run that a cluster makes for it, before it has any of the run's files.

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/internal/store"
)

// keyFile, in a job's folder, has the key of the request and its owner, each on a line.
const keyFile = "cluster-key"

// ClusterKey returns the key that a directory remembers, and its owner. A vacant directory gets a random one, which begins
// with prefix and belongs to the submitter. Any other has none.
func ClusterKey(dir, prefix, submitter string) (key, owner string, err error) {
	path := filepath.Join(folder(dir), keyFile)
	text, err := os.ReadFile(path)
	if key, owner, _ := strings.Cut(strings.TrimSpace(string(text)), "\n"); key != "" {
		return key, owner, nil
	}
	if !store.Vacant(dir) {
		return "", "", nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", "", err
	}
	key = fmt.Sprintf("%.40s-%.12s", prefix, strings.ToLower(rand.Text())) // 60 bits
	if err := os.MkdirAll(folder(dir), 0o755); err != nil {
		return "", "", err
	}
	return key, submitter, os.WriteFile(path, []byte(key+"\n"+submitter+"\n"), 0o644)
}

// Disown removes the record of a command that has left no run in a vacant directory. That command would otherwise take
// a run that is downloaded there for its own.
func Disown(dir string) error {
	if hasCluster(dir) {
		return fmt.Errorf("%s holds an unfinished run of several tasks: choose another directory", dir)
	}
	if err := os.Remove(filepath.Join(folder(dir), recordFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
