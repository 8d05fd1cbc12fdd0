//go:build unix

package cluster

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// This file tests that no run is lost to object storage that fails or lacks a feature, or with the machine that samples.

var outage = flag.Duration("object-outage", 10*time.Second, "how long object storage fails in TestObjectStorage/Outage")

func refuseWith(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
}

// testOutage: the storage fails in the middle of the final upload, in every way in turn.
func testOutage(t *testing.T, s *seaweed) {
	m, run := s.machine(t), s3("outage")
	ends := sync.OnceValue(func() time.Time { return time.Now().Add(*outage) })
	var failures atomic.Int64
	m.inject(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if failures.Load() == 0 && !strings.Contains(r.URL.Path, "/segment-") || time.Now().After(ends()) {
			next.ServeHTTP(w, r)
			return
		}
		switch failures.Add(1) % 4 {
		case 0:
			panic(http.ErrAbortHandler)
		case 1:
			refuseWith(w, http.StatusServiceUnavailable, "SlowDown")
		case 2:
			http.Error(w, "<html><hr>Bad Gateway", http.StatusBadGateway)
		case 3:
			refuseWith(w, http.StatusTooManyRequests, "TooManyRequests")
		}
	})
	out, err := m.with("AWS_MAX_ATTEMPTS=1").command(t, shortRun("eight-schools", "--out", run)...).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "waiting up to 10m0s for s3://"+bucket) {
		t.Fatalf("%v after %d failures:\n%s", err, failures.Load(), out)
	}
	m.must(t, shortRun("eight-schools", "--out", "local")...)
	if m.draws(t, run) != m.draws(t, "local") {
		t.Error("the run has other draws than a local one")
	}

	misled := m.with("AWS_ENDPOINT_URL=http://" + addresses(t, 1)[0])
	if said := misled.fails(t, "no connection to the server", "summary", run); strings.Contains(said, "waiting") {
		t.Errorf("drey waited for a server that has never accepted a connection:\n%s", said)
	}
}

// testLimitedServers: servers without conditional writes or multipart uploads take runs all the same.
func testLimitedServers(t *testing.T, s *seaweed) {
	m := s.machine(t)
	m.must(t, shortRun("eight-schools", "--out", "local")...)
	m.must(t, "extend", "local", "--draws", "10", "--quiet")
	for status, code := range map[int]string{http.StatusNotImplemented: "NotImplemented", http.StatusBadRequest: "InvalidArgument"} {
		m.inject(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if r.Header.Get("If-None-Match") != "" || r.URL.Query().Has("uploads") {
				refuseWith(w, status, code)
				return
			}
			next.ServeHTTP(w, r)
		})
		run := s3("limited/" + code)
		m.must(t, shortRun("eight-schools", "--out", run)...)
		m.must(t, "extend", run, "--draws", "10", "--quiet")
		if m.draws(t, run) != m.draws(t, "local") {
			t.Errorf("%s: the run has other draws than a local one", code)
		}
		m.must(t, "rm", "--yes", run)
	}
	m.must(t, wideRun...)
	m.must(t, "export", "wide", "--to", s3("limited/wide.csv"))
	if string(s.must(t, http.MethodGet, "limited/wide.csv", nil)) != m.must(t, "export", "wide", "--format", "csv") {
		t.Error("the large object differs from the export")
	}
}

// testRotatedCredentials: the token in the credentials file expires before the first request of each kind, and is replaced.
func testRotatedCredentials(t *testing.T, s *seaweed) {
	m, run := s.machine(t), s3("rotated")
	file := filepath.Join(m.home, "credentials")
	logIn := func(token string) {
		writeFile(t, file+".new", "[default]\naws_access_key_id=a\naws_secret_access_key=b\naws_session_token="+token)
		if err := os.Rename(file+".new", file); err != nil {
			t.Error(err)
		}
	}
	user := m.with("AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_SHARED_CREDENTIALS_FILE="+file)
	rotateAt := func(method, suffix string, status int, code string, args ...string) {
		logIn("first")
		var expired atomic.Bool
		rotate := sync.OnceFunc(func() {
			logIn("second")
			expired.Store(true)
		})
		m.inject(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if r.Method == method && strings.HasSuffix(r.URL.Path, suffix) {
				rotate()
			}
			if expired.Load() && r.Header.Get("X-Amz-Security-Token") == "first" {
				refuseWith(w, status, code)
				return
			}
			r.Header.Del("X-Amz-Security-Token") // SeaweedFS knows only its own key
			if err := sign(r); err != nil {
				t.Error(err)
			}
			next.ServeHTTP(w, r)
		})
		if user.must(t, args...); !expired.Load() {
			t.Errorf("%v made no %s request", args, method)
		}
	}
	rotateAt(http.MethodPut, "data.arrow", http.StatusBadRequest, "ExpiredToken", shortRun("eight-schools", "--out", run)...)
	rotateAt(http.MethodGet, "data.arrow", http.StatusForbidden, "InvalidAccessKeyId", "pull", run, "pulled")
	rotateAt(http.MethodHead, "", http.StatusBadRequest, "", shortRun("eight-schools", "--data", run+"/data.arrow", "--out", "local")...)
	if m.draws(t, "pulled") != m.draws(t, "local") {
		t.Error("the run has other draws than a local one")
	}

	m.inject(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		refuseWith(w, http.StatusBadRequest, "ExpiredToken")
	})
	user.fails(t, "the credentials have expired: log in again", "summary", run)
}

// testProbe: if the server denies any kind of request that an upload needs, the run is refused before it samples.
func testProbe(t *testing.T, s *seaweed) {
	m := s.machine(t)
	for name, denied := range map[string]func(*http.Request) bool{
		"conditional": func(r *http.Request) bool { return r.Header.Get("If-None-Match") != "" },
		"read":        func(r *http.Request) bool { return r.Header.Get("Range") != "" },
		"delete":      func(r *http.Request) bool { return r.Method == http.MethodDelete },
	} {
		m.inject(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if denied(r) {
				refuseWith(w, http.StatusForbidden, "AccessDenied")
				return
			}
			next.ServeHTTP(w, r)
		})
		run := s3("probe/" + name)
		m.fails(t, run+" can't be written: access denied", shortRun("eight-schools", "--out", run)...)
	}
}

// testVirtualHosts: the bucket can be part of the host name. An HTTP proxy stands in for DNS.
func testVirtualHosts(t *testing.T, s *seaweed) {
	m := s.machine(t)
	m.inject(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Host != bucket+"."+storageDomain {
			refuseWith(w, http.StatusForbidden, "SecondLevelDomainForbidden")
			return
		}
		next.ServeHTTP(w, r)
	})
	named, args := m.with("HTTP_PROXY="+m.proxy, "AWS_ENDPOINT_URL=http://"+storageDomain), shortRun("eight-schools", "--out", s3("virtual"))
	named.fails(t, "SecondLevelDomainForbidden", args...)
	named.with("DREY_S3_ADDRESSING_STYLE=host").fails(t, "want virtual", args...)
	named.with("DREY_S3_ADDRESSING_STYLE=virtual").must(t, args...)
	if !slices.Contains(s.keys(t, "virtual"), "run.json") {
		t.Errorf("the bucket has %v", s.keys(t, "virtual"))
	}
}

// endless is a number of draws that no test waits for.
const endless = 100_000_000

// slowRun returns the arguments of a run whose warmup lasts for some checkpoints.
func slowRun(out string, draws int) []string {
	return []string{"run", "radon", "--quiet", "--seed", "3", "--kernel", "nuts", "--chains", "2", "--warmup", "1500",
		"--draws", strconv.Itoa(draws), "--thin", "20", "--out", out}
}

const frequentCheckpoints = "DREY_STORAGE_CHECKPOINT=100ms"

// hasDraws reports whether a stored run has a draw of each chain. The status of drey summary doesn't say: it is 0 in warmup too.
func (m *machine) hasDraws(t *testing.T, run string) bool {
	out, err := m.command(t, "export", run, "--format", "csv").Output()
	return err == nil && strings.Count(string(out), "\n") > 1
}

// loseAt starts a command on a new machine, and kills it at the first request for which last holds. last is also given
// the number of checkpoints that are complete.
func (s *seaweed) loseAt(t *testing.T, last func(r *http.Request, checkpoints int64) bool, args ...string) {
	t.Helper()
	m := s.machine(t)
	var checkpoints atomic.Int64
	var lost atomic.Bool
	m.inject(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if lost.Load() || last(r, checkpoints.Load()) {
			lost.Store(true)
			panic(http.ErrAbortHandler)
		}
		if next.ServeHTTP(w, r); r.Method == http.MethodDelete && strings.HasSuffix(r.URL.Path, "/.drey-upload.json") {
			checkpoints.Add(1)
		}
	})
	p := begin(t, m.with(frequentCheckpoints).command(t, args...))
	await(t, "the machine is lost", func() bool {
		select {
		case <-p.exited:
			t.Fatalf("drey %s ended early:\n%s", strings.Join(args, " "), p.out)
		default:
		}
		return lost.Load()
	})
	if p.kill(); strings.Contains(p.out.String(), "not uploaded") {
		t.Fatalf("drey %s:\n%s", strings.Join(args, " "), p.out)
	}
}

// testCheckpoints: one machine after another is lost, each at another step of a checkpoint. The run keeps its draws, and
// they are those of an undisturbed run.
func testCheckpoints(t *testing.T, s *seaweed) {
	m, run := s.machine(t), s3("checkpoints/run")
	args := slowRun(run, endless)
	for _, step := range []struct {
		method, suffix string
		sampling       bool // wait until there are draws
	}{
		{http.MethodPut, "/.drey-upload.json", false},   // staged, but not committed
		{http.MethodPut, "/run/ledger", false},          // committed, and partly in place
		{http.MethodDelete, "/.drey-upload.json", true}, // all in place
		{http.MethodDelete, "/coordinator.log", true},   // some staged files are left
	} {
		s.loseAt(t, func(r *http.Request, checkpoints int64) bool {
			return checkpoints >= 2 && r.Method == step.method && strings.HasSuffix(r.URL.Path, step.suffix) &&
				(!step.sampling || m.hasDraws(t, run))
		}, args...)
		if listed := m.must(t, "ls", s3("checkpoints")); !strings.Contains(listed, "checkpoint ") {
			t.Errorf("lost at %v; drey ls:\n%s", step, listed)
		}
		args = []string{"resume", run, "--quiet"}
	}
	m.must(t, "pull", run, "copy")
	kept := m.must(t, "export", "copy", "--format", "csv")
	m.must(t, "resume", run, "--quiet", "--max-time", "1s")
	resumed := m.must(t, "export", run, "--format", "csv")
	draws := (strings.Count(resumed, "\n") - 1) / 2
	if n := (strings.Count(kept, "\n") - 1) / 2; n == 0 || draws < n {
		t.Fatalf("the last checkpoint has %d draws, and the resumed run %d", n, draws)
	}
	m.must(t, slowRun("local", draws)...)
	if m.must(t, "export", "local", "--format", "csv") != resumed {
		t.Errorf("the first %d draws differ from those of an undisturbed run", draws)
	}
	if keys := s.keys(t, "checkpoints/run"); slices.ContainsFunc(keys, func(name string) bool { return strings.HasPrefix(name, ".") }) {
		t.Errorf("staged files are left: %v", keys)
	}
}

// testRepeatedCommand: with --resume, as Python gives it, the command of a lost machine continues its run on another.
func testRepeatedCommand(t *testing.T, s *seaweed) {
	m, run := s.machine(t), s3("repeated/run")
	args := append(slowRun(run, endless), "--resume")
	s.loseAt(t, func(_ *http.Request, checkpoints int64) bool {
		return checkpoints >= 2 && m.hasDraws(t, run)
	}, args...)
	kept := m.must(t, "export", run, "--format", "csv")
	out, err := m.command(t, append(slices.Clip(args), "--target-accept", "0.9")...).CombinedOutput()
	if err == nil || !strings.Contains(string(out), run+" holds the run of another command, which differs in --target-accept") {
		t.Errorf("another command: %v\n%s", err, out)
	}
	m.must(t, append(args, "--max-time", "1s")...)
	resumed := m.must(t, "export", run, "--format", "csv")
	m.must(t, slowRun("local", (strings.Count(resumed, "\n")-1)/2)...)
	if len(resumed) < len(kept) || m.must(t, "export", "local", "--format", "csv") != resumed {
		t.Error("the draws differ from those of an undisturbed run")
	}
}

// testTwoWriters: a machine that was only cut off does not overwrite what another has made of its run since, even if it
// was in the middle of a checkpoint. Its own draws stay on its disk.
func testTwoWriters(t *testing.T, s *seaweed) {
	first, second, run := s.machine(t), s.machine(t), s3("writers")
	var cut atomic.Bool
	reconnect := make(chan struct{})
	first.inject(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if strings.Contains(r.URL.Path, "/.drey-upload-") {
			cut.Store(true)
			select {
			case <-reconnect:
			case <-t.Context().Done():
			}
		}
		next.ServeHTTP(w, r)
	})
	p := begin(t, first.with(frequentCheckpoints).command(t, slowRun(run, endless)...))
	await(t, "the second checkpoint begins", cut.Load)
	_, _ = second.command(t, "resume", run, "--quiet", "--max-time", "1s").Output() // it may end without draws
	resumed := string(s.must(t, http.MethodGet, "writers/run.json", nil))
	close(reconnect)
	p.says(t, "was changed by another process meanwhile")
	p.signal(t, os.Interrupt)
	p.says(t, "the run is kept on this machine")
	if !strings.Contains(resumed, "stopped_after") || string(s.must(t, http.MethodGet, "writers/run.json", nil)) != resumed {
		t.Errorf("the second machine's run was not uploaded, or was replaced:\n%s", resumed)
	}
	if kept, _ := filepath.Glob(filepath.Join(first.home, "drey", "uploads", "*", "run.json")); len(kept) != 1 {
		t.Errorf("the first machine has kept %v", kept)
	}
}

// testFailedCheckpoints: checkpoints that break off, before or after they are committed, don't stop the run or its final upload.
func testFailedCheckpoints(t *testing.T, s *seaweed) {
	m, run := s.machine(t), s3("failed/run")
	for _, args := range [][]string{slowRun(run, endless), {"resume", run, "--quiet"}} {
		m.inject(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/run/ledger") {
				panic(http.ErrAbortHandler)
			}
			next.ServeHTTP(w, r)
		})
		p := begin(t, m.with(frequentCheckpoints).with(noRetries...).command(t, args...))
		p.says(t, "a checkpoint was not uploaded")
		m.heal()
		p.signal(t, os.Interrupt)
		p.says(t, "to continue: drey resume "+run)
		if state := s.must(t, http.MethodGet, "failed/run/run.json", nil); !strings.Contains(string(state), `"interrupted"`) {
			t.Fatalf("after drey %s the stored run is\n%s", args[0], state)
		}
	}
}
