package provision

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// The login nodes of a site share a home folder, and with it the clusters. A process ID only means something on the
// node that started the process, so the others need other evidence that a coordinator runs.

// probeTimeout bounds an attempt to reach a coordinator within a site.
const probeTimeout = 3 * time.Second

// otherMachine is a machine besides this one on which a cluster's coordinator was started and has not ended for sure.
type otherMachine struct {
	name   string
	silent bool // nothing shows that the coordinator still runs either
}

// hostName returns this machine's name, or "" if it has none.
func hostName() string {
	name, _ := os.Hostname()
	return name
}

// startedElsewhere reports whether the coordinator was last started under another host name.
func (c *Cluster) startedElsewhere() bool {
	return c.Machine != "" && c.Machine != hostName() && !c.Coordinator.Alive()
}

// otherMachine returns nil if the coordinator runs here or has ended. Another host name alone proves nothing, since
// laptops and containers change theirs.
func (c *Cluster) otherMachine() *otherMachine {
	if c.Elsewhere() || c.Coordinator.Began == "" || c.Coordinator.Alive() || c.Machine != "" && !c.startedElsewhere() {
		return nil
	}
	other := &otherMachine{name: cmp.Or(c.Machine, c.Address, "another machine")} // earlier versions recorded no name
	raft := filepath.Join(c.path(dataDir), "raft")
	if dirlock.Holder(raft) != "" || dirlock.IsLocked(filepath.Join(raft, "raft.db")) { // earlier versions lock only that
		return other
	}
	at, err := url.Parse(c.URL) // some file systems show a lock only on the node that holds it
	if err != nil || c.Address == "" {
		return nil
	}
	conn, err := net.DialTimeout("tcp", at.Host, probeTimeout)
	if err == nil {
		_ = conn.Close()
		return other
	}
	if errors.Is(err, syscall.ECONNREFUSED) || c.Machine == "" {
		return nil
	}
	other.silent = true
	return other
}

// refuse returns the error of a command that has to run beside the coordinator.
func (o *otherMachine) refuse(c *Cluster) error {
	if o.silent {
		return fmt.Errorf("the coordinator of %s was started on %s, which does not answer at %s: log in there and repeat the command; "+
			"if that machine is down, %s --address %s moves the coordinator here", c.Name(), o.name, c.URL, c.RestartCommand(), hostName())
	}
	return fmt.Errorf("the coordinator of %s runs on %s: log in there and repeat the command", c.Name(), o.name)
}

// RequireHere returns an error if the cluster's processes can't be stopped from this machine.
func (c *Cluster) RequireHere() error {
	if other := c.otherMachine(); other != nil {
		return other.refuse(c)
	}
	return nil
}

// RequireReachable returns an error unless the cluster's coordinator runs and listens at its URL for this machine. It
// is for clusters that are not Elsewhere.
func (c *Cluster) RequireReachable() error {
	switch other := c.otherMachine(); {
	case c.Coordinator.Alive(), other != nil && !other.silent && c.Address != "":
		return nil
	case other != nil:
		return other.refuse(c)
	}
	return fmt.Errorf("the cluster %[1]s has ended, perhaps in a reboot: %[2]s restarts it and resumes its runs; "+
		"drey down %[1]s removes it", c.Name(), c.RestartCommand())
}
