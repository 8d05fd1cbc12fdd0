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
	"github.com/drey-sampler/drey/internal/store"
)

// HomeVariable overrides the directory that holds the clusters, which defaults to the user's state directory.
const HomeVariable = "DREY_HOME"

// home returns that directory.
func home() (string, error) {
	if dir := os.Getenv(HomeVariable); dir != "" {
		return filepath.Abs(dir)
	}
	dir, err := "", error(nil)
	switch runtime.GOOS {
	case "windows":
		dir, err = os.UserCacheDir() // %LocalAppData%, which does not roam
	case "darwin":
		dir, err = os.UserConfigDir()
	default:
		if dir = os.Getenv("XDG_STATE_HOME"); !filepath.IsAbs(dir) { // relative paths must be ignored: XDG Base Directory Specification 0.8
			dir, err = os.UserHomeDir()
			dir = filepath.Join(dir, ".local", "state")
		}
	}
	if err != nil {
		return "", fmt.Errorf("no directory for cluster state: %w; set %s", err, HomeVariable)
	}
	return filepath.Join(dir, "drey"), nil
}

// Cluster is a cluster created by drey up. Its local state is in a folder named after it.
type Cluster struct {
	URL         string    `json:"url"`
	Called      time.Time `json:"called"`  // when drey up last ran for it
	Version     string    `json:"version"` // drey version of its processes
	Coordinator Process   `json:"coordinator"`
	Machine     string    `json:"machine,omitempty"` // host name under which the coordinator was started
	Engine      string    `json:"engine,omitempty"`  // the workers' engine; "" lets each choose
	Workers     []Worker  `json:"workers"`

	Address    string      `json:"address,omitempty"`    // how other machines reach this one; "" if none needs to
	Port       int         `json:"port,omitempty"`       // the coordinator's, if the user chose it
	Hosts      []*Host     `json:"hosts,omitempty"`      // other machines with workers
	Leader     string      `json:"leader,omitempty"`     // the host that runs the coordinator; "" for this machine
	Slurm      *Slurm      `json:"slurm,omitempty"`      // workers scheduled by Slurm
	Kubernetes *Kubernetes `json:"kubernetes,omitempty"` // set if it runs on Kubernetes

	dir string
}

// Worker is a worker process and the number of cores it uses.
type Worker struct {
	Process
	Cores  int    `json:"cores"`
	Engine string `json:"engine,omitempty"`
}

// Open returns the named cluster, which need not exist yet.
func Open(name string) (*Cluster, error) {
	dir, err := home()
	if err != nil {
		return nil, err
	}
	return open(filepath.Join(dir, "clusters", name))
}

// open returns the cluster in dir, which need not exist yet.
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

// List returns the existing clusters, most recently started first. It skips any that cannot be read.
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

// The contents of a cluster's folder, besides a log for each process.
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

// Credentials returns the directory of the client credentials that commands use.
func (c *Cluster) Credentials() string { return c.credentials(auth.Client) }

func (c *Cluster) credentials(of auth.Role) string {
	return filepath.Join(c.dir, certsDir, string(of))
}

// Runs returns the directory that holds the cluster's run directories, named by run ID.
func (c *Cluster) Runs() string { return filepath.Join(c.dir, dataDir, "runs") }

// save writes the cluster's state atomically.
func (c *Cluster) save() error {
	text, err := json.MarshalIndent(c, "", "  ")
	if err == nil {
		err = os.WriteFile(c.path(clusterFile+".tmp"), append(text, '\n'), 0o600)
	}
	if err != nil {
		return err
	}
	return store.OS{}.Rename(c.path(clusterFile+".tmp"), c.path(clusterFile))
}

// Keep records that the given number of a run's draws have been downloaded.
func (c *Cluster) Keep(run string, draws uint64) error {
	f, err := os.OpenFile(c.path(fetchedFile), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(f, run, draws)
	return errors.Join(err, f.Close())
}

// Fetched returns the largest number of a run's draws downloaded at one time.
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
