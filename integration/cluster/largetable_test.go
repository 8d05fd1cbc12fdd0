//go:build unix

package cluster

import (
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testbucket"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
)

// TestTableLargerThanWorkers: no flag says that the rows would crowd the worker, and the submitter has ample memory. They are
// streamed from the bucket or the shared folder, and the coordinator stores no copy.
func TestTableLargerThanWorkers(t *testing.T) {
	const rows = 200_000
	const size = 16 * rows
	u, _, coordinator := open(t)
	folder := t.TempDir()
	writeGaugings(t, folder, rows)
	server := httptest.NewServer(testbucket.Bucket{"rows/a.parquet": readFile(t, filepath.Join(folder, "part-0.parquet"))})
	t.Cleanup(server.Close)
	laptop, node := machineAt(t, u, noStorage(t)), machineAt(t, u, server.URL)
	begin(t, node.command(t, "worker", "--nats", u.cluster, "--slots", "1", "--max-memory", "40MB")) // half of it is for runs
	u.awaitWorker(t)

	writeFile(t, filepath.Join(laptop.home, "gaugings.stan"), gaugingsInStan)
	writeFile(t, filepath.Join(laptop.home, "parameters.stan"), "parameters { real a; real b; real<lower=0> sigma; }\n")
	short := []string{"submit", "gaugings.stan", "--detach", "--seed", "3", "--chains", "1", "--draws", "10"} // a waiting submitter might step in
	for name, data := range map[string][]string{
		"bucket": {"--data", s3("rows")},
		"each":   {"--each", "--data", filepath.Join(folder, "*.parquet"), "--shared-folder", folder},
	} {
		run := strings.Fields(laptop.must(t, slices.Concat(short, data)...))[0]
		laptop.must(t, "watch", run)
		laptop.must(t, "pull", run, name)
		r, err := store.ReadRun(filepath.Join(laptop.home, name))
		if err != nil {
			t.Fatal(err)
		}
		if r.Settings.StreamRows != settings.Yes || r.Defaults["stream_rows"] == "" {
			t.Errorf("%s: stream-rows is %q, because of %q", name, r.Settings.StreamRows, r.Defaults["stream_rows"])
		}
	}
	inputs := filepath.Join(coordinator.dir, "nats", "jetstream", "$G", "streams", "OBJ_drey-inputs")
	if stored := scan(t, inputs); stored > size/4 {
		t.Errorf("the coordinator stores %d bytes of inputs, and the table has %d", stored, size)
	}
}
