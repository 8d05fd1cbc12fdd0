//go:build unix

package cluster

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
)

// releases holds the paths of earlier executables.
var releases []string

func init() {
	flag.Func("release", "`path` of an earlier drey, as COMMIT/drey; may be repeated: make test-versions", func(path string) error {
		releases = append(releases, path)
		return nil
	})
}

// forReleases runs a test for each release. It gets the paths of the "old" drey and of this "new" one.
func forReleases(t *testing.T, test func(t *testing.T, paths map[string]string)) {
	t.Helper()
	if len(releases) == 0 {
		t.Skip("skipped: make test-versions builds the last release")
	}
	own, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range releases {
		commit := filepath.Base(filepath.Dir(path))
		t.Run(commit, func(t *testing.T) { test(t, map[string]string{"old": path, "new": own}) })
	}
}

// coordinatorOf starts a coordinator of some version, and returns its user.
func coordinatorOf(t *testing.T, path string) user {
	t.Helper()
	address := addresses(t, 1)[0]
	begin(t, exec.Command(path, "coordinator", "--dir", t.TempDir(), "--listen", address)).says(t, "msg=ready")
	return user{cluster: "nats://" + address}
}

// versionRuns has the runs that each client submits. This version submits a Go model, a formula and a Stan program, each
// with a transport map and without one, and runs of many chains.
var versionRuns = map[string][]string{
	"old": {
		"eight-schools",
		"linear-regression --chains 16",
		"linear-regression --stop-ess 400",
	},
	"new": {
		"eight-schools",
		"linear-regression",
		"y~x+(1|g) --data testdata/versions/groups.csv",
		"y~x --data testdata/versions/groups.csv",
		"testdata/versions/hierarchical.stan --data testdata/versions/schools.json",
		"testdata/versions/pooled.stan --data testdata/versions/schools.json",
		"eight-schools --chains auto",
		"eight-schools --kernel split --chains 128 --stop-ess 400",
		"linear-regression --chains 16 --stop-ess 400",
	},
}

// TestVersions submits runs with every mixture of client, coordinator and worker. Each must finish.
func TestVersions(t *testing.T) {
	forReleases(t, func(t *testing.T, paths map[string]string) {
		for _, c := range []struct {
			coordinator, worker string
			clients             []string
		}{
			{"old", "old", []string{"new"}},
			{"old", "new", []string{"new", "old"}},
			{"new", "old", []string{"new", "old"}},
			{"new", "new", []string{"old"}},
		} {
			t.Run(fmt.Sprintf("%s coordinator, %s worker", c.coordinator, c.worker), func(t *testing.T) {
				u := coordinatorOf(t, paths[c.coordinator])
				begin(t, exec.Command(paths[c.worker], "worker", "--nats", u.cluster, "--slots", "2"))
				await(t, "the worker is listed", func() bool { return strings.Contains(u.must(t, "workers", "--json"), `"worker"`) })
				for _, client := range c.clients {
					for _, args := range versionRuns[client] {
						if err := u.finishes(t, paths[client], args); err != nil {
							t.Errorf("%s client, %s: %v", client, args, err)
						}
					}
				}
			})
		}
	})
}

// finishes submits a run with the drey at a path, follows it and summarises it.
func (u user) finishes(t *testing.T, path, args string) error {
	out, said, err := u.runs(t, path, strings.Fields("submit --seed 1 "+args)...)
	run := strings.TrimSpace(out)
	for _, command := range [][]string{{"watch", run}, {"summary", run}, {"ls"}} {
		if err == nil {
			_, said, err = u.runs(t, path, command...)
		}
	}
	if err != nil {
		return fmt.Errorf("%w\n%s", err, said)
	}
	return nil
}

// TestVersionsMove checks that a run goes on when its coordinator moves it to a worker of the other version.
func TestVersionsMove(t *testing.T) { forReleases(t, moveBetweenVersions) }

func moveBetweenVersions(t *testing.T, paths map[string]string) {
	// Versions that sample with the same sources have one replay class, so a run needs no migration between them.
	differ := sourceDigest(t, paths["old"]) != sourceDigest(t, paths["new"])
	for from, to := range map[string]string{"new": "old", "old": "new"} {
		t.Run(from+" to "+to, func(t *testing.T) {
			u := coordinatorOf(t, paths[to])
			first := begin(t, exec.Command(paths[from], "worker", "--nats", u.cluster, "--slots", "1"))
			out, said, err := u.runs(t, paths["old"], "submit", "eight-schools", "--seed", "1", "--chains", "8", "--draws", "20000")
			if err != nil {
				t.Fatal(err, said)
			}
			run := strings.TrimSpace(out)
			u.reaches(t, run, 1)
			first.signal(t, syscall.SIGKILL)
			begin(t, exec.Command(paths[to], "worker", "--nats", u.cluster, "--slots", "1"))
			u.must(t, "watch", run)
			migrated := strings.Contains(u.must(t, "logs", run), "to workers of another version") // in either version's wording
			if migrated != differ {
				t.Errorf("the run has migrated: %v, but the versions' sources differ: %v", migrated, differ)
			}
		})
	}
}

// sourceDigest returns the digest of the sources that determine the draws of the drey at a path.
func sourceDigest(t *testing.T, path string) string {
	t.Helper()
	out, said, err := user{}.runs(t, path, "version")
	digest := regexp.MustCompile(`\(devel \w+\)`).FindString(out)
	if err != nil || digest == "" {
		t.Fatalf("%s version: %v: no digest in %q\n%s", path, err, out, said)
	}
	return digest
}

// TestVersionsGroup upgrades three coordinators one at a time, and finishes a run with each mixture.
func TestVersionsGroup(t *testing.T) { forReleases(t, upgradeGroup) }

func upgradeGroup(t *testing.T, paths map[string]string) {
	g := newGroup(t)
	g.older = map[string]string{"c0": paths["old"], "c1": paths["old"], "c2": paths["old"]}
	for id := range g.older {
		g.start(t, id)
	}
	begin(t, exec.Command(paths["old"], "worker", "--nats", g.cluster, "--certs", filepath.Join(g.certs(), "worker"), "--slots", "2"))
	finish := func(mixture string) {
		t.Helper()
		for _, p := range g.members {
			p.says(t, "msg=ready")
		}
		if err := g.finishes(t, paths["old"], "eight-schools"); err != nil {
			t.Fatalf("%s: %v", mixture, err)
		}
	}
	stop := func(id string) {
		g.members[id].kill()
		delete(g.members, id)
	}
	upgrade := func(id string) {
		stop(id)
		delete(g.older, id)
		g.start(t, id)
	}
	finish("all old")
	upgrade("c0")
	finish("one new")

	// c1 misses a run, so that only c0 can be elected when c1 takes the place of c2.
	stop("c1")
	finish("one new, one old and one down")
	stop("c2")
	g.start(t, "c1")
	g.members["c0"].says(t, "elected leader")
	finish("a new leader and an old follower")
	delete(g.older, "c2")
	g.start(t, "c2")
	finish("two new")
	upgrade("c1")
	finish("all new")
}
