//go:build unix

package cmdstan

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"
)

// TestMain lets the test binary act as the host in place of drey, and records each start of one.
func TestMain(m *testing.M) {
	if path, args := Called(os.Args); path != "" {
		if f, err := os.CreateTemp(filepath.Dir(path), "host-*"); err == nil {
			_ = f.Close()
		}
		os.Exit(Main(context.Background(), path, args, os.Stdout, os.Stderr, nil))
	}
	_ = os.Setenv(aloneVariable, "1")
	os.Exit(m.Run())
}

// hostedFolder returns an installation whose model uses hosts, and the directory of their sockets.
func hostedFolder(t *testing.T) (folder, string) {
	f := newFolder(t, StanDefaults, known)
	model, err := readTool(f.path("m"))
	if err == nil {
		model.Drey, err = os.Executable()
	}
	if err == nil {
		err = model.write(f.path("m"))
	}
	if err != nil {
		t.Fatal(err)
	}
	short, err := os.MkdirTemp("", "s") // socket paths are limited in length
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(short) })
	t.Setenv("TMPDIR", short)
	t.Setenv(aloneVariable, "")
	return f, filepath.Join(short, fmt.Sprint("drey-stan-", os.Getuid()))
}

func (f folder) hosts() int {
	started, _ := filepath.Glob(f.path("host-*"))
	return len(started)
}

// endless starts a chain that never finishes, and returns once it is running. stop interrupts it and returns its
// output.
func (f folder) endless() (stop func() string) {
	ctx, cancel := context.WithCancel(f.Context())
	var errs bytes.Buffer
	var done sync.WaitGroup
	begun := make(chan struct{})
	out := watcher{"Iteration", sync.OnceFunc(func() { close(begun) })}
	done.Go(func() {
		defer out.seen()
		Main(ctx, f.path("m"), strings.Fields(seeded()+"sample num_warmup=1000000000 data file="+f.path("data.json")+" output refresh=1000000000 file="+f.path("long.csv")), out, &errs, nil)
	})
	<-begun
	return func() string {
		cancel()
		done.Wait()
		return errs.String()
	}
}

type watcher struct {
	word string
	seen func()
}

func (w watcher) Write(text []byte) (int, error) {
	if bytes.Contains(text, []byte(w.word)) {
		w.seen()
	}
	return len(text), nil
}

// TestHost checks that chains share one host and get the same draws as on their own, that different data get a
// different host, and that hosts exit when their clients have gone.
func TestHost(t *testing.T) {
	f, sockets := hostedFolder(t)
	if err := os.Mkdir(sockets, 0o700); err != nil {
		t.Fatal(err)
	}
	killed, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(sockets, "killed")})
	if err != nil {
		t.Fatal(err)
	}
	killed.SetUnlinkOnClose(false)
	_ = killed.Close()
	stop := f.endless() // keeps the host alive, however slow the machine is
	if _, err := os.Lstat(killed.Addr().String()); err == nil {
		t.Fatal("the socket of a host that was killed is still there", stop())
	}
	f.put("init1.json", `{"p": 0.1}`)
	f.put("init2.json", `{"p": 0.9}`)
	calls := []string{"id=1 init=@init1.json", "id=2 init=@init2.json", "id=3", "id=4"}
	const short = " sample num_warmup=50 num_samples=20 save_warmup=1"
	var hosted []*stanCSV
	for _, words := range calls {
		hosted = append(hosted, f.run("o.csv", words+short))
	}
	if out, status := f.call("m", strings.Fields(seeded()+"sample init=@none.json data file=@data.json output file=@o.csv")...); status == 0 || !strings.Contains(out, "Exception: init:") {
		t.Errorf("status %d after %s", status, out)
	}
	if f.hosts() != 1 {
		t.Errorf("%d hosts", f.hosts())
	}
	t.Setenv(aloneVariable, "1")
	for i, words := range calls {
		if alone := f.run("o.csv", words+short); !reflect.DeepEqual(alone.warmup, hosted[i].warmup) || !reflect.DeepEqual(alone.rows, hosted[i].rows) {
			t.Errorf("%s has other draws in a host", words)
		}
	}
	t.Setenv(aloneVariable, "")
	f.put("data.json", strings.Replace(f.text("data.json"), "[[1, 2, 3]", "[[9, 2, 3]", 1))
	if x := f.run("o.csv", "id=3"+short); x.rows[19][7] < 8 || f.hosts() != 2 {
		t.Errorf("with other data in the same file: %v, from one of %d hosts", x.rows[19], f.hosts())
	}
	if said := stop(); !strings.Contains(said, "interrupted") {
		t.Error(said)
	}
	for left := []os.DirEntry{nil}; len(left) > 0; left, _ = os.ReadDir(sockets) {
		time.Sleep(50 * time.Millisecond)
	}
}

// TestNoHost checks that a chain samples on its own if other users can write to the socket directory.
func TestNoHost(t *testing.T) {
	f, sockets := hostedFolder(t)
	if err := os.Mkdir(sockets, 0o700); err != nil || os.Chmod(sockets, 0o777) != nil {
		t.Fatal(err)
	}
	if x := f.run("o.csv", "sample num_warmup=30 num_samples=3"); len(x.rows) != 3 || f.hosts() != 0 {
		t.Errorf("%d rows, %d hosts", len(x.rows), f.hosts())
	}
}
