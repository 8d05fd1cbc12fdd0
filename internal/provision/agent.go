package provision

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// A host reached by ssh has a folder like that of a local cluster, but with only worker credentials and no coordinator.
// The functions in this file run on that host.

// At returns this host's part of a cluster, kept in dir.
func At(dir string) (*Cluster, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	return open(dir)
}

// readyTimeout is how long workers may take to reach their cluster.
const readyTimeout = 30 * time.Second

// Help starts workers for the cluster at url. Running workers are left alone unless their version, which also
// identifies the credentials, differs.
func (c *Cluster) Help(ctx context.Context, url string, want Crew, version string, daemon func(...string) *exec.Cmd) error {
	want.Workers = max(want.Workers, 1)
	unlock, err := c.lock()
	if err != nil {
		return err
	}
	defer unlock()
	if c.Version != version || c.URL != url {
		if err := c.stopWorkers(0); err != nil {
			return err
		}
	}
	c.URL, c.Version, c.Called = url, version, time.Now()
	ctx, cancel := context.WithTimeoutCause(ctx, readyTimeout, fmt.Errorf("the cluster does not answer for %v", readyTimeout))
	defer cancel()
	if _, err := c.ensureWorkers(ctx, want, daemon); err != nil {
		return err
	}
	return c.save()
}

// Leave stops all processes and removes the folder.
func (c *Cluster) Leave() error {
	unlock, err := c.lock()
	if err != nil {
		return err
	}
	err = c.stopAll()
	unlock()
	if err == nil {
		err = os.RemoveAll(c.dir)
		_ = os.Remove(filepath.Dir(c.dir)) // fails if there are other clusters
	}
	return err
}

// Working returns the number of running workers.
func (c *Cluster) Working() (n int) {
	for _, w := range c.Workers {
		if w.Alive() {
			n++
		}
	}
	return n
}
