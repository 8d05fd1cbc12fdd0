package provision

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// A machine that is reached by ssh has a folder like that of a cluster here, with credentials of workers alone, and no coordinator. What follows is called there.

// At returns what a machine has of a cluster in a folder.
func At(dir string) (*Cluster, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	return open(dir)
}

// readyTime is how long workers may take to reach their cluster.
const readyTime = 30 * time.Second

// Help has a crew work for the cluster at a URL. What runs already is left as it is, unless it has another version, which names the credentials too.
func (c *Cluster) Help(ctx context.Context, url string, want Crew, version string, daemon func(...string) *exec.Cmd) error {
	want.Workers = max(want.Workers, 1)
	unlock, err := c.alone()
	if err != nil {
		return err
	}
	defer unlock()
	if c.Version != version || c.URL != url {
		if err := c.dismiss(0); err != nil {
			return err
		}
	}
	c.URL, c.Version, c.Called = url, version, time.Now()
	ctx, cancel := context.WithTimeoutCause(ctx, readyTime, fmt.Errorf("the cluster does not answer for %v", readyTime))
	defer cancel()
	if _, err := c.employ(ctx, want, daemon); err != nil {
		return err
	}
	return c.save()
}

// Leave ends what runs, and removes the folder.
func (c *Cluster) Leave() error {
	unlock, err := c.alone()
	if err != nil {
		return err
	}
	err = c.end()
	unlock()
	if err == nil {
		err = os.RemoveAll(c.dir)
		_ = os.Remove(filepath.Dir(c.dir)) // if it has no others
	}
	return err
}

// Working returns how many workers run.
func (c *Cluster) Working() (n int) {
	for _, w := range c.Workers {
		if w.Alive() {
			n++
		}
	}
	return n
}
