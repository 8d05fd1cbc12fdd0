//go:build unix

package cluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/pkg/transport"
)

// sharedCluster is a coordinator with certificates for several users.
type sharedCluster struct {
	url, certs  string
	coordinator *process
}

func openShared(t *testing.T, users []string, flags ...string) *sharedCluster {
	t.Helper()
	if testing.Short() {
		t.Skip("skipped: processes of a cluster take seconds")
	}
	t.Parallel()
	dir, address := t.TempDir(), addresses(t, 1)[0]
	s := &sharedCluster{url: "nats://" + address, certs: filepath.Join(dir, "certs")}
	user{}.must(t, "certs", s.certs, "--user", strings.Join(users, ","), "--admin", "root", "--reader", "guest")
	s.coordinator = start(t, append([]string{
		"coordinator", "--dir", filepath.Join(dir, "data"), "--listen", address, "--page", "none", "--certs", s.as("coordinator").certs,
	}, flags...)...)
	await(t, "the coordinator prints its URL", func() bool {
		return regexp.MustCompile(`(?m)^\w+://\S+\n|"msg":"address"`).MatchString(s.coordinator.out.String())
	})
	return s
}

func (s *sharedCluster) as(name string) user { return user{s.url, filepath.Join(s.certs, name)} }

// worker starts a worker with one slot.
func (s *sharedCluster) worker(t *testing.T) *process {
	return start(t, "worker", "--cluster", s.url, "--certs", s.as("worker").certs, "--slots", "1")
}

// TestUsersShareCluster is a small version of TestLoadOfUsers.
func TestUsersShareCluster(t *testing.T) { shareCluster(t, 2, 2, 3) }

// TestLoadOfUsers: of 100 runs under 10 credentials at once none starves, quotas hold, and no credential can change
// another's run.
func TestLoadOfUsers(t *testing.T) {
	wantsLoad(t)
	shareCluster(t, 10, 10, 4)
}

// shareCluster submits runs of two packs for each user, all before there is a worker. Each user has a quota of one core.
func shareCluster(t *testing.T, users, runsEach, workers int) {
	var names []string
	for i := range users {
		names = append(names, fmt.Sprint("user", i))
	}
	limits := filepath.Join(t.TempDir(), "limits")
	if err := os.WriteFile(limits, []byte("1 *\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	s := openShared(t, names, "--limits", limits)
	model := []string{"eight-schools", "--chains=2", "--warmup=100", "--draws=200", "--seed=55"}
	runs := make([][]transport.RunID, users)
	var submitting sync.WaitGroup
	for i, name := range names {
		submitting.Go(func() {
			for range runsEach {
				out, said, err := s.as(name).run(t, append([]string{"submit"}, model...)...)
				if err != nil {
					t.Errorf("%s: %v: %s", name, err, said)
				}
				runs[i] = append(runs[i], transport.RunID(strings.TrimSpace(out)))
			}
		})
	}
	if submitting.Wait(); t.Failed() {
		return
	}
	for i, name := range names {
		s.changeNothing(t, name, slices.Concat(slices.Concat(runs[:i]...), slices.Concat(runs[i+1:]...)))
	}
	for range workers {
		s.worker(t)
	}
	s.watchShares(t, names, runsEach, users > workers)
	here := filepath.Join(t.TempDir(), "here")
	user{}.must(t, append([]string{"run", "--quiet", "--out", here}, model...)...)
	want := user{}.must(t, "export", here, "--format", "csv")
	for i, name := range names {
		if got := s.as(name).must(t, "export", string(runs[i][0]), "--format", "csv"); got != want {
			t.Errorf("%s: %d lines of %d begin alike", runs[i][0], alike(got, want), strings.Count(want, "\n"))
		}
	}
	s.readOnly(t, string(runs[0][0]), want)
	s.removeAndRevoke(t, names, runs)
}

// readOnly checks that a reader gets a run's draws and log, and cannot remove it.
func (s *sharedCluster) readOnly(t *testing.T, run, draws string) {
	guest := s.as("guest")
	if guest.must(t, "export", run, "--format", "csv") != draws || guest.must(t, "logs", run) == "" {
		t.Errorf("a reader gets other draws of %s, or no log", run)
	}
	if _, said, err := guest.run(t, "rm", run, "--yes"); err == nil || !strings.Contains(said, "not change anything") {
		t.Errorf("a reader removes a run: %v: %s", err, said)
	}
}

// changeNothing checks that each of a user's requests to change the runs of others is refused.
func (s *sharedCluster) changeNothing(t *testing.T, name string, others []transport.RunID) {
	s.as(name).connected(t, func(ctx context.Context, c *client.Client) {
		for _, run := range others {
			for i, err := range []error{c.Stop(ctx, run, "", false), c.Resume(ctx, run, 0), c.Extend(ctx, run, 999, 0), c.Remove(ctx, run, true)} {
				if transport.KindOf(err) != transport.Refused {
					t.Fatalf("request %d of %s about %s: %v", i, name, run, err)
				}
			}
		}
	})
}

// watchShares samples the list of runs until all are complete. No user may hold more than one worker. If users
// compete for workers, each must have been served before any has finished all of their runs.
func (s *sharedCluster) watchShares(t *testing.T, names []string, runsEach int, compete bool) {
	served, began := map[string]bool{}, time.Now()
	for finished := 0; finished < len(names); {
		if time.Since(began) > longPatience {
			t.Fatalf("the runs do not end:\n%s", s.as("root").must(t, "ls"))
		}
		s.as("root").connected(t, func(ctx context.Context, c *client.Client) {
			for i := 0; i < 100 && finished < len(names); i++ {
				time.Sleep(50 * time.Millisecond)
				list, err := c.List(ctx)
				if err != nil {
					t.Fatal(err)
				}
				held, done := tally(t, list, served)
				finished = 0
				for _, name := range names {
					if done[name] == runsEach {
						finished++
					}
					if held[name] > 1 {
						t.Fatalf("%s holds %d workers", name, held[name])
					}
				}
				if compete && finished > 0 && len(served) < len(names) {
					t.Fatalf("a user has finished, and only these were served: %v", served)
				}
			}
		})
	}
	t.Logf("%d runs in %.0f s", len(names)*runsEach, time.Since(began).Seconds())
}

// tally counts the workers that each user holds and the runs that are complete, and marks the users who have been served.
func tally(t *testing.T, list *transport.RunList, served map[string]bool) (held, done map[string]int) {
	held, done = map[string]int{}, map[string]int{}
	for i, r := range list.Runs {
		owner := list.People[i].By
		held[owner] += int(list.Details[i].Workers)
		if r.State != transport.Waiting {
			served[owner] = true
		}
		if r.State == transport.Complete && r.Committed == 2*200 {
			done[owner]++
		} else if r.State.Ended() {
			t.Fatalf("run %s is %s with %d draws", r.Run, r.State, r.Committed)
		}
	}
	return held, done
}

// removeAndRevoke checks the commands of a user, of an administrator and of a revoked user.
func (s *sharedCluster) removeAndRevoke(t *testing.T, names []string, runs [][]transport.RunID) {
	first, others := s.as(names[0]), string(runs[1][0])
	if status, said := first.exitStatus(t, "rm", "--yes", others); status != 1 || !strings.Contains(said, "belongs to "+names[1]) {
		t.Errorf("removing another's run: status %d: %s", status, said)
	}
	first.must(t, "rm", "--yes", string(runs[0][0]))
	s.as("root").must(t, "rm", "--yes", others)
	user{}.must(t, "certs", s.certs, "--revoke", names[0])
	await(t, "the revoked user is refused", func() bool {
		status, said := first.exitStatus(t, "ls")
		return status != 0 && strings.Contains(said, "revoked")
	})
	s.as(names[1]).must(t, "ls")
}
