package local_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/store"
)

// TestSecondsOfARun: the parts of a new run are counted once; together they are no more than the whole.
func TestSecondsOfARun(t *testing.T) {
	r, err := store.ReadRun(localtest.Run(t, localtest.Short(2)))
	if err != nil {
		t.Fatal(err)
	}
	s := r.Seconds
	if sum := s.Trace + s.Compile + s.Warmup + s.Sampling; s.Trace <= 0 || sum > s.Total {
		t.Errorf("trace %v + compile %v + warmup %v + sampling %v s, want at most the total %v", s.Trace, s.Compile, s.Warmup, s.Sampling, s.Total)
	}
}

// TestStagesOfARun checks which stages a run records, on disk and in memory. Its command began an hour before tracing.
func TestStagesOfARun(t *testing.T) {
	for _, c := range []struct {
		kernel, dir string
		hasMap      bool
	}{
		{kernel: "nuts"},
		{kernel: "nuts", dir: t.TempDir()},
		{kernel: "split", hasMap: true},
	} {
		cfg := localtest.Config(3)
		cfg.Kernel = c.kernel
		cfg.Dir = c.dir
		cfg.Draws = 100
		cfg.Began = time.Now().Add(-time.Hour)
		r, err := local.Run(context.Background(), cfg, localtest.Schools(t), nil)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Draws.Close()
		s := r.Draws.Run().Seconds
		if s.Read < 3600 || s.Modes <= 0 || s.Checks <= 0 || (s.Map > 0) != c.hasMap || s.ReadRows != 0 {
			t.Errorf("%+v: %+v", c, s)
		}
		if s.Modes+s.Map > s.Trace || s.Read+s.Trace+s.Engine+s.Compile+s.Warmup+s.Sampling > s.Total {
			t.Errorf("%+v: some time is counted twice in %+v", c, s)
		}
		if used := r.Draws.Run().Device; used != (store.DeviceUsage{}) {
			t.Errorf("%+v: a run on wasm has used a device: %+v", c, used)
		}
	}
}

// TestXLADeviceUsage checks that two equal runs of one process each count their own bytes, which include their draws, and that an
// extension adds to the counts and to the time of the checks.
func TestXLADeviceUsage(t *testing.T) {
	if err := xla.Built(); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	if _, err := plugin.Find("cpu"); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	require.SlowXLA(t)
	t.Setenv(xla.VirtualVariable, "2x500MB")
	cfg := localtest.Short(4)
	cfg.Engine = "xla:cpu"
	var runs [2]*store.Run
	var dir string
	var err error
	for i := range runs {
		dir = localtest.Run(t, cfg)
		if runs[i], err = store.ReadRun(dir); err != nil {
			t.Fatal(err)
		}
	}
	first, second := runs[0].Device, runs[1].Device
	const parameters = 10
	drawBytes := int64(8 * parameters * cfg.Chains * cfg.Draws)
	if first.Calls == 0 || first.BytesToDevice == 0 || first.BytesFromDevice < drawBytes || first.BusySeconds <= 0 {
		t.Errorf("%+v, for %d bytes of draws", first, drawBytes)
	}
	// The number of calls depends on their speed, so only the sum of both runs can be ruled out.
	if second.BytesToDevice >= 2*first.BytesToDevice {
		t.Errorf("the first run has %+v, and the second %+v", first, second)
	}
	r, err := local.Extend(context.Background(), dir, 1, localtest.Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	now := r.Draws.Run()
	if now.Device.Calls <= second.Calls || now.Device.BytesFromDevice <= second.BytesFromDevice || now.Seconds.Checks <= runs[1].Seconds.Checks {
		t.Errorf("extended from %+v, %+v to %+v, %+v", second, runs[1].Seconds, now.Device, now.Seconds)
	}
}

// TestTimesAfterKill checks that a killed run has its last recorded times and the counts of its blocks, and that
// resuming adds to the times.
func TestTimesAfterKill(t *testing.T) {
	dir := localtest.Run(t, localtest.Short(10))
	whole, err := store.ReadRun(dir)
	if err != nil {
		t.Fatal(err)
	}
	killed := *whole
	killed.State, killed.Counts = store.Running, store.RunCounts{}
	text, err := json.Marshal(&killed)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "run.json"), text, 0o644); err != nil {
		t.Fatal(err)
	}
	s := summarise(t, dir)
	if s.Run.Counts != whole.Counts || s.Run.Counts.WarmupLeapfrogs == 0 {
		t.Errorf("killed: %+v, want %+v", s.Run.Counts, whole.Counts)
	}
	r, err := local.Resume(context.Background(), dir, localtest.Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	if now, before := r.Draws.Run().Seconds, whole.Seconds; now.Total <= before.Total || now.Warmup < before.Warmup || now.Trace <= before.Trace {
		t.Errorf("resumed: %+v, before %+v", now, before)
	}
	if r.Draws.Run().Counts != whole.Counts {
		t.Errorf("resumed: %+v, want %+v", r.Draws.Run().Counts, whole.Counts)
	}
}

// TestMaxTime checks that a run that reaches its time limit stops without error, and that resuming it until it finishes
// gives the draws of an uninterrupted run.
func TestMaxTime(t *testing.T) {
	cfg := localtest.Short(9)
	cfg.Draws, cfg.Thin = 5000, 20
	want := localtest.Run(t, cfg)
	cfg.Dir, cfg.MaxTime = filepath.Join(t.TempDir(), "run"), 250*time.Millisecond // a slow machine spends most of it compiling
	r, err := local.Run(context.Background(), cfg, localtest.Schools(t), nil)
	stops := 0
	for ; err == nil && r.State != store.Done; stops++ {
		if s := r.Draws.Run(); s.State != store.Interrupted || s.StoppedAfter != cfg.MaxTime.String() || s.Error != "" {
			t.Errorf("after its time the run is %s, %q, %q", s.State, s.StoppedAfter, s.Error)
		}
		r.Draws.Close()
		cfg.MaxTime *= 2
		r, err = local.Continue(context.Background(), cfg.Dir, local.ContinueOptions{MaxTime: cfg.MaxTime}, localtest.Schools(t), nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	if got, want := digests(t, cfg.Dir), digests(t, want); got != want || stops == 0 || r.Draws.Run().StoppedAfter != "" {
		t.Errorf("after %d stops: digests %v, want %v; %q", stops, got, want, r.Draws.Run().StoppedAfter)
	}
}
