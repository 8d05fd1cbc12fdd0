package provision

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
)

// HomeVariable names the folder that has the clusters, in the place of the system's for what programs keep of a user.
const HomeVariable = "DREY_HOME"

// home returns that folder.
func home() (string, error) {
	if dir := os.Getenv(HomeVariable); dir != "" {
		return filepath.Abs(dir)
	}
	dir, err := "", error(nil)
	switch runtime.GOOS {
	case "windows":
		dir, err = os.UserCacheDir() // %LocalAppData%, which does not travel to other machines
	case "darwin":
		dir, err = os.UserConfigDir()
	default:
		if dir = os.Getenv("XDG_STATE_HOME"); !filepath.IsAbs(dir) { // others are to be ignored: XDG Base Directory Specification 0.8
			dir, err = os.UserHomeDir()
			dir = filepath.Join(dir, ".local", "state")
		}
	}
	if err != nil {
		return "", fmt.Errorf("a place for clusters: %w; %s names one", err, HomeVariable)
	}
	return filepath.Join(dir, "drey"), nil
}

// Cluster is a cluster that drey up has made. What this machine keeps of it is in its folder, which has its name.
type Cluster struct {
	URL         string    `json:"url"`
	Called      time.Time `json:"called"`  // when drey up was last called for it
	Version     string    `json:"version"` // of drey, which its processes have
	Coordinator Process   `json:"coordinator"`
	Engine      string    `json:"engine,omitempty"` // what workers run models on; "": each what it finds best
	Workers     []Worker  `json:"workers"`

	Address    string      `json:"address,omitempty"`    // by which other machines reach this one; "": none is to
	Hosts      []*Host     `json:"hosts,omitempty"`      // other machines that have workers
	Leader     string      `json:"leader,omitempty"`     // the one that has the coordinator; "": this machine has it
	Slurm      *Slurm      `json:"slurm,omitempty"`      // workers that Slurm finds nodes for
	Kubernetes *Kubernetes `json:"kubernetes,omitempty"` // where it is not on this machine

	dir string
}

// Worker is a worker's process, which uses so many cores.
type Worker struct {
	Process
	Cores  int    `json:"cores"`
	Engine string `json:"engine,omitempty"`
}

// Open returns the cluster of a name, which need not be there yet.
func Open(name string) (*Cluster, error) {
	dir, err := home()
	if err != nil {
		return nil, err
	}
	return open(filepath.Join(dir, "clusters", name))
}

// open returns the cluster of a folder, which need not be there yet.
func open(dir string) (*Cluster, error) {
	c := &Cluster{dir: dir}
	text, err := os.ReadFile(c.path(clusterFile))
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err == nil {
		err = json.Unmarshal(text, c)
	}
	if err != nil {
		return nil, fmt.Errorf("the cluster %s: %s: %w", c.Name(), c.path(clusterFile), err)
	}
	return c, nil
}

// List returns the clusters that are there, that of the latest drey up first. It leaves out those that can't be read.
func List() []*Cluster {
	dir, err := home()
	if err != nil {
		return nil
	}
	entries, _ := os.ReadDir(filepath.Join(dir, "clusters"))
	var out []*Cluster
	for _, e := range entries {
		if c, err := Open(e.Name()); err == nil && !c.Called.IsZero() {
			out = append(out, c)
		}
	}
	slices.SortStableFunc(out, func(a, b *Cluster) int { return cmp.Compare(b.Called.UnixNano(), a.Called.UnixNano()) })
	return out
}

// What is in a cluster's folder, beside a log of each process.
const (
	clusterFile = "cluster.json"
	lockFile    = "lock"
	fetchedFile = "fetched"
	certsDir    = "certs"
	dataDir     = "data"
)

func (c *Cluster) path(name string) string { return filepath.Join(c.dir, name) }

// Name returns the cluster's name.
func (c *Cluster) Name() string { return filepath.Base(c.dir) }

// Dir returns the cluster's folder.
func (c *Cluster) Dir() string { return c.dir }

// Credentials returns the directory of those that commands need.
func (c *Cluster) Credentials() string { return c.credentials(auth.Client) }

func (c *Cluster) credentials(of auth.Role) string {
	return filepath.Join(c.dir, certsDir, string(of))
}

// Runs returns the directory of its runs, each in a run directory that is called by its id.
func (c *Cluster) Runs() string { return filepath.Join(c.dir, dataDir, "runs") }

// save writes what is known of the cluster. A reader finds the old file or the new one.
func (c *Cluster) save() error {
	text, err := json.MarshalIndent(c, "", "  ")
	if err == nil {
		err = os.WriteFile(c.path(clusterFile+".tmp"), append(text, '\n'), 0o600)
	}
	if err == nil {
		err = os.Rename(c.path(clusterFile+".tmp"), c.path(clusterFile))
	}
	if err != nil {
		return err
	}
	return nil
}

// Keep notes that so many draws of a run have been fetched.
func (c *Cluster) Keep(run string, draws uint64) error {
	f, err := os.OpenFile(c.path(fetchedFile), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(f, run, draws)
	return errors.Join(err, f.Close())
}

// Fetched returns the most draws of a run that somebody has fetched at once.
func (c *Cluster) Fetched(run string) (most uint64) {
	text, _ := os.ReadFile(c.path(fetchedFile))
	for line := range strings.Lines(string(text)) {
		var of string
		var draws uint64
		if _, err := fmt.Sscan(line, &of, &draws); err == nil && of == run {
			most = max(most, draws)
		}
	}
	return most
}
