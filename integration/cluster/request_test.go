//go:build unix

package cluster

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/dev/testbucket"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// gatedBucket is a bucket whose rows can be read only once its gate is open.
type gatedBucket struct {
	url     string
	reached chan struct{} // closed when a reader waits at the gate
	open    func()
}

func newGatedBucket(t *testing.T, files testbucket.Bucket) *gatedBucket {
	gate := make(chan struct{})
	b := &gatedBucket{reached: make(chan struct{}), open: sync.OnceFunc(func() { close(gate) })}
	reach := sync.OnceFunc(func() { close(b.reached) })
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var from int
		_, notRange := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-", &from)
		if isFirstColumn := notRange == nil && from == len("PAR1"); isFirstColumn {
			reach()
			<-gate
		}
		files.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	t.Cleanup(b.open)
	b.url = server.URL
	return b
}

// machineAt returns a machine of a cluster, whose object storage is at a URL.
func machineAt(t *testing.T, u user, storage string) *machine {
	return machineOf(t, storage).with("DREY_CLUSTER="+u.cluster, "DREY_STORAGE_TIMEOUT=")
}

// noStorage returns the URL of object storage that nobody may ask.
func noStorage(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("the submitter has asked for %s", r.URL)
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func (u user) awaitWorker(t *testing.T) {
	await(t, "a worker has joined", func() bool { return strings.Contains(u.must(t, "workers", "--json"), `"slots"`) })
}

// listed returns the IDs of a cluster's runs.
func (u user) listed(t *testing.T) (ids []string) {
	u.connected(t, func(ctx context.Context, c *client.Client) {
		runs, err := c.Runs(ctx)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range runs {
			ids = append(ids, string(r.Run))
		}
	})
	return ids
}

// exits runs a command that ends with a status, and returns all its output.
func (m *machine) exits(t *testing.T, status int, args ...string) string {
	t.Helper()
	cmd := m.command(t, args...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != status {
		t.Fatalf("drey %s: %v, want status %d:\n%s", strings.Join(args, " "), err, status, out)
	}
	return string(out)
}

// sameRun checks that two run directories have the same draws, inputs, settings and checks.
func (m *machine) sameRun(t *testing.T, pulled, alone string) {
	t.Helper()
	if m.draws(t, pulled) != m.draws(t, alone) {
		t.Error("the draws differ from those of drey run")
	}
	describe := func(dir string) map[string]any {
		r, err := store.ReadRun(filepath.Join(m.home, dir))
		if err != nil {
			t.Fatal(err)
		}
		r.Settings.Batch, r.Settings.Engine = 0, ""
		return map[string]any{
			"model": r.Model, "program": r.Program, "digest": r.Digest, "files": r.Files, "table": r.Table, "settings": r.Settings,
			"reason to stream": r.Defaults["stream_rows"], "prior check": r.PriorCheck, "tail check": r.TailCheck,
		}
	}
	got, want := describe(pulled), describe(alone)
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if !reflect.DeepEqual(got[name], want[name]) {
			t.Errorf("%s: got %+v, want %+v", name, got[name], want[name])
		}
	}
}

const gaugingsInStan = `data { int N; vector[N] h; vector[N] q; }
#include parameters.stan
model {
  a ~ normal(0, 10);
  b ~ normal(0, 10);
  sigma ~ normal(0, 10);
  q ~ normal(a + b * square(h), sigma);
}
`

// TestSubmitterKilledInSurvey: the submitter never reads the bucket, and is killed when the first rows are asked for.
func TestSubmitterKilledInSurvey(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	writeGaugings(t, folder, 30_000)
	files := testbucket.Bucket{"rows/part-0.parquet": readFile(t, filepath.Join(folder, "part-0.parquet"))}
	for name, model := range map[string]string{"Formula": "q ~ h", "Stan": "gaugings.stan", "ProgramFile": "gaugings.drey"} {
		t.Run(name, func(t *testing.T) {
			u, _, _ := open(t)
			bucket := newGatedBucket(t, files)
			laptop, node := machineAt(t, u, noStorage(t)), machineAt(t, u, bucket.url)
			writeFile(t, filepath.Join(laptop.home, "gaugings.stan"), gaugingsInStan)
			writeFile(t, filepath.Join(laptop.home, "parameters.stan"), "parameters { real a; real b; real<lower=0> sigma; }\n")
			writeFile(t, filepath.Join(laptop.home, "gaugings.drey"), string(readFile(t, "testdata/gaugings.drey")))
			node.worker(t, u)
			u.awaitWorker(t)
			args := []string{model, "--data", s3("rows"), "--memory", "1MB", "--seed", "3", "--chains", "2", "--draws", "50"}
			submit := begin(t, laptop.command(t, append([]string{"submit", "--cluster", u.cluster}, args...)...))
			select {
			case <-bucket.reached:
			case <-submit.exited:
				t.Fatalf("drey submit has ended:\n%s", submit.out)
			}
			submit.kill()
			bucket.open()

			run := u.listed(t)[0]
			laptop.must(t, "watch", run)
			laptop.must(t, "pull", run, "pulled")
			reader := laptop.with("AWS_ENDPOINT_URL=" + bucket.url)
			reader.must(t, slices.Concat([]string{"run", "--quiet", "--out", "alone"}, args)...)
			reader.sameRun(t, "pulled", "alone")
		})
	}
}

// TestChecksKeepToTheRunsFiles: the cluster checks a run with the rows that it was fitted to, although the bucket has grown.
func TestChecksKeepToTheRunsFiles(t *testing.T) {
	u, _, _ := open(t)
	folder := t.TempDir()
	writeGaugings(t, folder, 1000)
	rows := readFile(t, filepath.Join(folder, "part-0.parquet"))
	before := newGatedBucket(t, testbucket.Bucket{"rows/a.parquet": rows})
	after := newGatedBucket(t, testbucket.Bucket{"rows/a.parquet": rows, "rows/b.parquet": rows})
	before.open()
	after.open()
	laptop := machineAt(t, u, before.url)
	args := []string{"q ~ h", "--data", s3("rows"), "--stream-rows", "yes", "--seed", "3", "--chains", "2", "--draws", "50"}
	run := strings.TrimSpace(laptop.must(t, append([]string{"submit"}, args...)...)) // which plans, since there is no worker
	machineAt(t, u, after.url).worker(t, u)
	laptop.must(t, "watch", run)
	laptop.must(t, "pull", run, "pulled")
	laptop.must(t, slices.Concat([]string{"run", "--quiet", "--out", "alone"}, args)...)
	laptop.sameRun(t, "pulled", "alone")
}

// smallRows returns a bucket with a table of some rows.
func smallRows(t *testing.T, rows int) string {
	folder := t.TempDir()
	writeGaugings(t, folder, rows)
	server := httptest.NewServer(testbucket.Bucket{"rows/a.parquet": readFile(t, filepath.Join(folder, "part-0.parquet"))})
	t.Cleanup(server.Close)
	return server.URL
}

var smallArgs = []string{"q ~ h", "--data", s3("rows"), "--seed", "3", "--chains", "2", "--draws", "50"}

// TestKeyOfChangedBucket: a key does not stand for the run of a bucket's earlier files.
func TestKeyOfChangedBucket(t *testing.T) {
	u, _, _ := open(t)
	submit := slices.Concat([]string{"submit", "--detach", "--key", "daily"}, smallArgs)
	yesterday := machineAt(t, u, smallRows(t, 100))
	id := strings.TrimSpace(yesterday.must(t, submit...))
	if said := yesterday.exits(t, 0, submit...); !strings.Contains(said, id) || strings.Contains(said, "changed") {
		t.Errorf("with the same files:\n%s", said)
	}
	if said := machineAt(t, u, smallRows(t, 101)).exits(t, 2, submit...); !strings.Contains(said, "the files of "+s3("rows")+" have changed") {
		t.Errorf("with other files:\n%s", said)
	}
	if said := yesterday.with("AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=").exits(t, 0, submit...); !strings.Contains(said, "may have changed") {
		t.Errorf("without credentials:\n%s", said)
	}
}

// TestKeyOfDeadRun: a repeated submission does not pass for a success if its run will never have draws.
func TestKeyOfDeadRun(t *testing.T) {
	u, _, _ := open(t)
	laptop := machineAt(t, u, smallRows(t, 100))
	repeat := func(reason string, submit ...string) {
		t.Helper()
		id := strings.TrimSpace(laptop.must(t, submit...))
		if _, err := laptop.command(t, "watch", id).Output(); err == nil {
			t.Fatalf("run %s has succeeded", id)
		}
		if said := laptop.exits(t, 1, submit...); !strings.Contains(said, reason) || !strings.Contains(said, "resume "+id) {
			t.Errorf("the repeated command said:\n%s", said)
		}
		for _, list := range []string{laptop.must(t, "ls"), laptop.must(t, "ls", "--json")} {
			looksFine := strings.Contains(list, "100 %") || strings.Contains(list, `"progress":1`)
			if !strings.Contains(list, reason) || looksFine || strings.Contains(list, "no room") {
				t.Errorf("drey ls said:\n%s", list)
			}
		}
	}
	repeat("(--max-wait)", "submit", "eight-schools", "--detach", "--key", "impatient", "--max-wait", "1s")
	laptop.worker(t, u)
	repeat("discount", "submit", "q ~ h + discount", "--data", s3("rows"), "--detach", "--key", "nightly")
}

func TestPasswordIsNotStored(t *testing.T) {
	u, _, _ := open(t)
	said := machineAt(t, u, noStorage(t)).exits(t, 2, "submit", "q ~ h", "--data", "s3://ann:hunter2@team/rows", "--detach")
	if runs := u.listed(t); len(runs) > 0 || !strings.Contains(said, "takes no credentials") {
		t.Errorf("the cluster has %v, and drey submit said:\n%s", runs, said)
	}
}

// TestOnlySubmitterFindsData: the worker's storage lacks the table, so the submitter plans the run and checks it.
func TestOnlySubmitterFindsData(t *testing.T) {
	u, _, _ := open(t)
	empty := httptest.NewServer(testbucket.Bucket{})
	t.Cleanup(empty.Close)
	machineAt(t, u, empty.URL).worker(t, u)
	u.awaitWorker(t)
	laptop := machineAt(t, u, smallRows(t, 100))
	said := laptop.exits(t, 0, slices.Concat([]string{"run", "--cluster", u.cluster, "--out", "pulled"}, smallArgs)...)
	if !strings.Contains(said, "the cluster could not check") {
		t.Errorf("drey run said:\n%s", said)
	}
	laptop.must(t, slices.Concat([]string{"run", "--quiet", "--out", "alone"}, smallArgs)...)
	laptop.sameRun(t, "pulled", "alone")
}

// TestPlannerInOutage: a worker whose storage is down leaves the plan to another, instead of waiting for it.
func TestPlannerInOutage(t *testing.T) {
	u, _, _ := open(t)
	down := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	t.Cleanup(down.Close)
	laptop := machineAt(t, u, noStorage(t))
	run := strings.TrimSpace(laptop.must(t, append([]string{"submit", "--detach"}, smallArgs...)...))
	machineAt(t, u, down.URL).with("DREY_STORAGE_RETRY=1h").worker(t, u).says(t, "pack refused")
	machineAt(t, u, smallRows(t, 100)).worker(t, u)
	laptop.must(t, "watch", run)
}

// TestDirectoryKeyOnAnotherHost: a script that is run again under another name finds the run that its directory remembers.
func TestDirectoryKeyOnAnotherHost(t *testing.T) {
	u, worker, _ := open(t)
	worker()
	node := machineAt(t, u, noStorage(t))
	writeOrders(t, node, 3)
	command := slices.Concat([]string{"run", "--cluster", u.cluster, "--resume", "--out", "out"}, ordersArgs)
	node.with("DREY_OWNER=ann@node1").must(t, command...)
	node.with("DREY_OWNER=ann@node2").must(t, command...)
	if runs := u.listed(t); len(runs) != 1 {
		t.Errorf("the cluster has %v", runs)
	}
}

// writeOrders writes a small table. It has a row with a missing value, and a column that no model uses.
func writeOrders(t *testing.T, m *machine, first int) {
	text := fmt.Sprintf("orders,price,shop,customer\n%d,1.5,1.1,Ann\n2,,1.10,Bo\n", first)
	for i := range 60 {
		text += fmt.Sprintf("%d,%v,%s,secret-%d\n", i*7%5, 1+float64(i%9)/4, []string{"1.1", "1.10", "2.5"}[i%3], i)
	}
	writeFile(t, filepath.Join(m.home, "orders.csv"), text)
}

var ordersArgs = []string{"orders ~ price + (1 | shop)", "--family", "poisson", "--data", "orders.csv", "--draws", "50", "--chains", "2"}

// TestKey follows a Job through its attempts: detached without a worker, evicted while it waits, and twice to the end.
func TestKey(t *testing.T) {
	u, worker, coordinator := open(t)
	pod := machineAt(t, u, noStorage(t)).with("DREY_OWNER=nightly")
	writeOrders(t, pod, 3)
	command := func(name string, flags ...string) []string {
		return slices.Concat([]string{name}, ordersArgs, []string{"--cluster", u.cluster, "--key", "orders"}, flags)
	}
	id := pod.must(t, command("submit", "--detach")...)
	if again := pod.must(t, command("submit", "--detach")...); again != id {
		t.Errorf("the same key gives %q, and then %q", id, again)
	}
	id = strings.TrimSpace(id)
	other := strings.TrimSpace(pod.with("DREY_OWNER=weekly").must(t, command("submit", "--detach")...))
	if other == id {
		t.Error("another owner's key names the same run")
	}
	pod.must(t, "rm", other, "--force", "--yes")

	writeOrders(t, pod, 4)
	said := pod.exits(t, 2, command("submit", "--detach", "--thin", "2", "--prior", "price ~ Normal(0, 1)")...)
	for _, want := range []string{id, "--thin: 1 before, 2 now", "--data: other values of orders", "the model: "} {
		if !strings.Contains(said, want) {
			t.Errorf("the refusal lacks %q:\n%s", want, said)
		}
	}
	writeOrders(t, pod, 3)

	evicted := begin(t, pod.command(t, command("run", "--out", "out")...))
	evicted.says(t, "run "+id+" at ")
	evicted.signal(t, syscall.SIGTERM)
	if err := exitsWith(evicted, 130); err != nil || !strings.Contains(evicted.out.String(), "run "+id+" continues") {
		t.Errorf("after SIGTERM: %v\n%s", err, evicted.out)
	}

	worker()
	writeFile(t, filepath.Join(pod.home, "out", ".drey-download", "run", "run.json.tmp"), "{") // as a killed download leaves it
	pod.must(t, command("run", "--out", "out")...)
	pod.must(t, command("run", "--out", "out")...)
	said = pod.with("DREY_OWNER=weekly").exits(t, 2, command("run", "--out", "out")...)
	if runs := u.listed(t); !slices.Equal(runs, []string{id}) || !strings.Contains(said, "holds another run") {
		t.Errorf("the cluster has %v, and another key's command said:\n%s", runs, said)
	}
	run, err := store.ReadRun(filepath.Join(pod.home, "out"))
	if err != nil {
		t.Fatal(err)
	}
	pod.must(t, slices.Concat([]string{"run", "--quiet", "--out", "alone", "--seed", fmt.Sprint(run.Seed)}, ordersArgs)...)
	pod.sameRun(t, "out", "alone")
	err = filepath.WalkDir(coordinator.dir, func(path string, _ os.DirEntry, _ error) error {
		if content, _ := os.ReadFile(path); strings.Contains(string(content), "secret-") { // nothing for a directory
			t.Errorf("%s has a column that the model does not use", path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestPlannerSpeaksAsSubmitter: the notes and errors of a worker's plan are those of a local run, as text and as events.
func TestPlannerSpeaksAsSubmitter(t *testing.T) {
	u, _, _ := open(t)
	folder := t.TempDir()
	writeGaugings(t, folder, 100)
	bucket := newGatedBucket(t, testbucket.Bucket{"rows.parquet": readFile(t, filepath.Join(folder, "part-0.parquet"))})
	bucket.open()
	laptop := machineAt(t, u, bucket.url)
	laptop.worker(t, u)
	u.awaitWorker(t)
	writeOrders(t, laptop, -1)
	for _, args := range [][]string{
		{"q ~ depth", "--data", s3("rows.parquet")},
		{"q ~ h", "--data", s3("rows.parquet"), "--sheet", "first"},
		{"q ~ h", "--data", s3("rows.parquet"), "--save", "nothing"},
		{"q ~ h", "--data", s3("missing.parquet")},
		ordersArgs,
	} {
		for _, m := range []*machine{laptop, laptop.with("DREY_MESSAGES=json")} {
			want := m.exits(t, 2, append([]string{"run", "--quiet"}, args...)...)
			if got := m.exits(t, 2, append([]string{"submit"}, args...)...); got != want {
				t.Errorf("%q: drey submit says\n%s\nand drey run\n%s", args, got, want)
			}
		}
	}
	if runs := u.listed(t); len(runs) > 0 {
		t.Errorf("failed commands have left %v", runs)
	}

	id := strings.TrimSpace(laptop.must(t, "submit", "q ~ depth", "--data", s3("rows.parquet"), "--detach"))
	if said := laptop.exits(t, 2, "watch", id); u.state(t, id) != transport.Failed || !strings.Contains(said, "depth") {
		t.Errorf("drey watch of a request that has failed:\n%s", said)
	}

	writeOrders(t, laptop, 3)
	args := append([]string{"--seed", "5"}, ordersArgs...)
	lines := strings.Split(strings.TrimSpace(laptop.exits(t, 0, append([]string{"submit"}, args...)...)), "\n")
	alone := laptop.exits(t, 0, append([]string{"run", "--out", "alone"}, args...)...)
	if i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "plan: ") }); i < 0 || !strings.Contains(alone, lines[i]) {
		t.Errorf("drey submit says %q, and drey run\n%s", lines, alone)
	}
	laptop.must(t, "watch")
	laptop.must(t, "pull", u.listed(t)[1], "pulled")
	laptop.sameRun(t, "pulled", "alone")
}
