//go:build unix

package cluster

import (
	"bytes"
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/format/arrow"
)

var streamMemory = flag.Int("stream-memory", 40, "the --memory of TestStreamWithinMemory, in MB")

// endOfStream is the marker with which an Arrow stream ends.
const endOfStream = arrow.StreamMagic + "\x00\x00\x00\x00"

// arrowStream returns a stream that repeats a batch with the columns y, x and unused, where y is about slope times x.
func arrowStream(t *testing.T, slope float64, rows, batches int) io.Reader {
	random, schema, batch := rand.New(rand.NewPCG(1, 2)), &arrow.Schema{}, &arrow.Batch{Rows: rows}
	var values [3][]byte
	for range rows {
		x := random.NormFloat64()
		for k, value := range []float64{slope*x + random.NormFloat64(), x, 0} {
			values[k] = binary.LittleEndian.AppendUint64(values[k], math.Float64bits(value))
		}
	}
	double := arrow.Type{Kind: arrow.Float, Bits: 64}
	for k, name := range []string{"y", "x", "unused"} {
		schema.Fields = append(schema.Fields, arrow.Field{Name: name, Type: double})
		batch.Columns = append(batch.Columns, arrow.Array{Type: &double, Len: rows, Values: values[k]})
	}
	var file bytes.Buffer
	w, err := arrow.NewWriter(&file, schema)
	if file.Reset(); err == nil { // the rest of a file is a stream
		err = w.Write(batch)
	}
	if err != nil {
		t.Fatal(err)
	}
	parts := []io.Reader{bytes.NewReader(schema.Encode())}
	for range batches {
		parts = append(parts, bytes.NewReader(file.Bytes()))
	}
	return io.MultiReader(append(parts, strings.NewReader(endOfStream))...)
}

// piped runs a command with data on its standard input, which ends with a status, and returns all its output.
func (m *machine) piped(t *testing.T, data io.Reader, status int, args ...string) string {
	t.Helper()
	cmd := m.command(t, append(args, "--data", "-")...)
	cmd.Stdin = data
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != status {
		t.Fatalf("drey %s: %v, want status %d:\n%s", strings.Join(args, " "), err, status, out)
	}
	return string(out)
}

// TestStreamIsKept: a run of a stream needs nothing but its directory, whether it was made here or on a cluster.
func TestStreamIsKept(t *testing.T) {
	u, _, _ := open(t)
	laptop := machineAt(t, u, noStorage(t))
	rows := func(slope float64) io.Reader { return arrowStream(t, slope, 1000, 24) }
	args := []string{"y ~ x", "--memory", "1MB", "--seed", "3", "--chains", "2", "--draws", "50"}
	submit := slices.Concat([]string{"submit", "--detach", "--key", "daily"}, args)
	laptop.piped(t, rows(2), 0, submit...) // no worker has joined
	if out := laptop.piped(t, rows(3), 2, submit...); !strings.Contains(out, "the Arrow stream has other rows") {
		t.Errorf("other rows with the same key: %s", out)
	}
	laptop.piped(t, rows(2), 0, submit...)
	machineAt(t, u, noStorage(t)).worker(t, u)
	runs := u.listed(t)
	if len(runs) != 1 {
		t.Fatalf("the cluster has the runs %v", runs)
	}
	laptop.must(t, "watch", runs[0])
	laptop.must(t, "pull", runs[0], "pulled")

	alone := laptop.with("DREY_CLUSTER=")
	alone.piped(t, rows(2), 0, slices.Concat([]string{"run", "--out", "first"}, args)...)
	if err := os.Rename(filepath.Join(laptop.home, "first"), filepath.Join(laptop.home, "moved")); err != nil {
		t.Fatal(err)
	}
	alone.sameRun(t, "pulled", "moved")
	alone.must(t, "extend", "moved", "--draws", "10")
	alone.must(t, "loo", "moved")
	alone.must(t, "predict", "pulled", "--to", "rows.csv")
	if lines := bytes.Count(readFile(t, filepath.Join(laptop.home, "rows.csv")), []byte("\n")); lines != 1+24_000 {
		t.Errorf("the predictions have %d lines", lines)
	}
	if err := os.Truncate(filepath.Join(laptop.home, "moved", "model-text.rows.parquet"), 100); err != nil {
		t.Fatal(err)
	}
	alone.fails(t, "copy of its Arrow stream is missing or damaged", "extend", "moved", "--draws", "10")
}

// testArchivedStream: a streamed run in a bucket continues on another machine.
func testArchivedStream(t *testing.T, s *seaweed) {
	laptop, other := s.machine(t), s.machine(t)
	args := shortRun("y ~ x", "--stream-rows", "yes", "--out")
	laptop.piped(t, arrowStream(t, 2, 100, 2), 0, append(slices.Clip(args), s3("spooled"))...)
	laptop.piped(t, arrowStream(t, 2, 100, 2), 0, append(slices.Clip(args), "local")...)
	other.must(t, "extend", s3("spooled"), "--draws", "10")
	laptop.must(t, "extend", "local", "--draws", "10")
	if other.draws(t, s3("spooled")) != laptop.draws(t, "local") {
		t.Error("the draws differ from those of a local run")
	}
}

// TestUnfinishedStreamLeavesNothing ends a stream early, and interrupts the command between two batches.
func TestUnfinishedStreamLeavesNothing(t *testing.T) {
	t.Parallel()
	whole, _ := io.ReadAll(arrowStream(t, 2, 10_000, 20))
	unfinished := bytes.TrimSuffix(whole, []byte(endOfStream))
	m := machineOf(t, noStorage(t))
	m = m.with("XDG_CACHE_HOME="+m.home, "TMPDIR="+m.home)
	args := []string{"run", "y ~ x", "--out", "run"}
	if out := m.piped(t, bytes.NewReader(unfinished[:len(unfinished)-1]), 2, args...); !strings.Contains(out, "cut off: after row 190000") {
		t.Errorf("within a batch: %s", out)
	}
	for _, memory := range []string{"1MB", "1GB"} { // the first streams the rows
		m.piped(t, bytes.NewReader(unfinished), 0, "check", "y ~ x", "--memory", memory, "--allow-unmarked-stream")
		out := m.piped(t, bytes.NewReader(unfinished), 2, "check", "y ~ x", "--memory", memory)
		if !strings.Contains(strings.Join(strings.Fields(out), " "), "ends after row 200000 without its end-of-stream marker") {
			t.Errorf("--memory %s, without the marker: %s", memory, out)
		}
	}
	if out := m.piped(t, bytes.NewReader(slices.Concat(whole, whole)), 2, args...); !strings.Contains(out, "more data follow") {
		t.Errorf("two streams: %s", out)
	}
	m.with("DREY_UNTIL_EOF=1").piped(t, bytes.NewReader(unfinished), 130, args...)
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		cmd := m.command(t, append(args, "--data", "-")...)
		in, err := cmd.StdinPipe()
		if err != nil {
			t.Fatal(err)
		}
		p := begin(t, cmd)
		if _, err = in.Write(unfinished); err == nil { // it returns once all but a pipe's buffer has been read
			err = cmd.Process.Signal(signal)
		}
		if err != nil {
			t.Fatal(err)
		}
		<-p.exited
	}
	_ = filepath.WalkDir(m.home, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() || entry.Name() == "run" {
			t.Errorf("%s is left: %v", path, err)
		}
		return nil
	})
}

// TestStreamWithinMemory checks a model on a stream whose used columns take ten times --memory, in batches of 5 million rows.
func TestStreamWithinMemory(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("skipped: the resident memory is read from /proc")
	}
	const batchRows, allowance = 5_000_000, 200e6 // as the manual states it
	memory := *streamMemory * 1e6
	batches := 10 * memory / (16 * batchRows)
	// The kernel's own maximum would include this process, which holds a batch.
	peak := 0
	cmd := machineOf(t, noStorage(t)).command(t, "check", "y ~ x", "--data", "-", "--memory", strconv.Itoa(memory))
	cmd.Stdin = arrowStream(t, 2, batchRows, batches)
	p := begin(t, cmd)
	for running := true; running; {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid))
		if _, rest, ok := strings.Cut(string(status), "VmHWM:"); ok {
			_, _ = fmt.Sscan(rest, &peak)
		}
		select {
		case <-p.exited:
			running = false
		case <-time.After(10 * time.Millisecond):
		}
	}
	peak <<= 10
	t.Logf("%d MB resident for %d rows, in %v of CPU time", peak/1e6, batches*batchRows, cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
	if !cmd.ProcessState.Success() || peak == 0 || peak > memory+allowance {
		t.Errorf("%d MB resident, %v:\n%s", peak/1e6, cmd.ProcessState, p.out)
	}
}
