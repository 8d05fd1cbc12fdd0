//go:build unix

package dirlock

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

var fileSystems = map[string]func(*os.File) (bool, error){
	"locks":      tryLock,
	"node-local": func(*os.File) (bool, error) { return true, nil },
	"ENOSYS":     func(*os.File) (bool, error) { return false, syscall.ENOSYS },
	"ENOLCK":     func(*os.File) (bool, error) { return false, syscall.ENOLCK },
	"EOPNOTSUPP": func(*os.File) (bool, error) { return false, syscall.EOPNOTSUPP },
	"524":        func(*os.File) (bool, error) { return false, syscall.Errno(524) },
}

// onEachFileSystem runs a test in virtual time.
func onEachFileSystem(t *testing.T, test func(t *testing.T, dir string)) {
	defer func() { flock = tryLock }()
	for name, f := range fileSystems {
		flock = f
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, t.TempDir()) }) })
	}
}

// stall stops a lock's heartbeat, as pausing its process would.
func (l *Lock) stall() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.timer.Stop()
}

func isInUse(err error) bool {
	_, ok := errors.AsType[*InUseError](err)
	return ok
}

func text(s string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, s)
		return err
	}
}

func TestOneOfManyWins(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, dir string) {
		var winners atomic.Int32
		var all sync.WaitGroup
		for range 16 {
			all.Go(func() {
				l, err := TakeOver(dir)
				if isInUse(err) {
					return
				}
				check(err)
				winners.Add(1)
				time.Sleep(2 * SilentTime)
				if !strings.HasPrefix(Holder(dir), "process ") {
					t.Errorf("the holder is %q", Holder(dir))
				}
				check(errors.Join(l.Check(), l.Release()))
			})
		}
		all.Wait()
		if left := must(os.ReadDir(dir)); winners.Load() != 1 || len(left) != 1 || Holder(dir) != "" {
			t.Errorf("%d winners left %v", winners.Load(), left)
		}
	})
}

// TestPausedWriters: writers increment a counter that is replaced, and append to a log. They stall at random steps, and
// continue unaware. No acknowledged increment is lost, and nobody else changes a holder's files.
func TestPausedWriters(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, dir string) {
		seed := rand.Uint64()
		var increments, deposed atomic.Int32
		var all sync.WaitGroup
		for writer := range uint64(3) {
			random := rand.New(rand.NewPCG(seed, writer))
			all.Go(func() {
				for increments.Load() < 10 || deposed.Load() < 10 {
					l, err := TakeOver(dir)
					if isInUse(err) {
						continue
					}
					check(err)
					err = l.Explain(increment(l, dir, &increments, func() {
						if random.IntN(8) == 0 {
							l.stall()
							time.Sleep(time.Duration(random.Int64N(int64(3 * SilentTime))))
						}
					}))
					if errors.Is(err, ErrLost) {
						deposed.Add(1)
					} else if err != nil {
						t.Errorf("seed %d: %v", seed, err)
					}
					check(l.Release())
				}
			})
		}
		all.Wait()
		if got := len(must(os.ReadFile(filepath.Join(dir, "counter")))); got != int(increments.Load()) {
			t.Errorf("seed %d: the counter is %d after %d increments", seed, got, increments.Load())
		}
	})
}

func increment(l *Lock, dir string, increments *atomic.Int32, pause func()) error {
	counter, log := filepath.Join(dir, "counter"), filepath.Join(dir, "log")
	var f *os.File
	defer func() { _ = f.Close() }()
	var count []byte
	for _, step := range []func() error{
		func() error { return l.Detach(log) },
		func() (err error) { f, err = l.OpenFile(log); return err },
		func() error { return text(string(l.Fence))(f) },
		func() error { count, _ = os.ReadFile(counter); return nil },
		func() error { return os.WriteFile(l.Temp(counter), append(count, '|'), 0o600) },
		func() error { return os.Rename(l.Temp(counter), counter) },
		func() error {
			increments.Add(1)
			if got, _ := os.ReadFile(log); string(got) != string(l.Fence) {
				return fmt.Errorf("the log of %s has %q", l.Fence, got)
			}
			return nil
		},
		func() error { return l.RemoveAll(log) },
	} {
		pause()
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// TestSharedLockStaysLost: a deposed process can't borrow its way back, even after its successor has finished.
func TestSharedLockStaysLost(t *testing.T) {
	onEachFileSystem(t, func(t *testing.T, dir string) {
		l := must(Acquire(dir))
		defer l.Release()
		defer l.Share()()
		check(errors.Join(must(Acquire(dir)).Release(), l.Check()))
		l.stall()
		check(must(TakeOver(dir)).Release())
		if _, err := Acquire(dir); !errors.Is(err, ErrLost) {
			t.Errorf("Acquire: %v", err)
		}
	})
}

// TestStalledHolder: Acquire leaves a suspended process on this machine alone, but breaks the file lock of a silent one
// elsewhere.
func TestStalledHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		old := must(Acquire(dir))
		defer old.Release()
		old.stall()
		if _, err := Acquire(dir); !isInUse(err) {
			t.Fatalf("on this machine: %v", err)
		}
		check(os.Rename(string(old.Fence), filepath.Join(dir, Folder, "lease_A_7_boot_1_elsewhere")))
		start := time.Now()
		l := must(Acquire(dir))
		defer l.Release()
		if !l.Broken || !l.HasFileLock() || time.Since(start) < SilentTime {
			t.Errorf("after %v: broken: %v, locked: %v", time.Since(start), l.Broken, l.HasFileLock())
		}
	})
}

// TestEarlierRelease: a process that knows only flock excludes, also beside an expired lease, and is excluded.
func TestEarlierRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		l := must(Acquire(dir))
		f := must(os.Create(filepath.Join(dir, File)))
		defer f.Close()
		if must(tryLock(f)) || l.Release() != nil || !must(tryLock(f)) {
			t.Fatal("the file lock does not last as long as the lock")
		}
		check(errors.Join(text("process 7\n")(f), os.MkdirAll(filepath.Join(dir, Folder, "lease_A_7_boot_1_elsewhere"), 0o700)))
		if _, err := TakeOver(dir); !isInUse(err) || Holder(dir) != "process 7" {
			t.Errorf("%v, and the holder is %q", err, Holder(dir))
		}
	})
}

// TestKilledHolder: the lock of a process that was killed on this machine is free at once.
func TestKilledHolder(t *testing.T) {
	if dir := os.Getenv("DIRLOCK_DIR"); dir != "" {
		flock = fileSystems[os.Getenv("DIRLOCK_KIND")]
		must(Acquire(dir))
		check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	}
	onEachFileSystem(t, func(t *testing.T, dir string) {
		cmd := exec.Command(os.Args[0], "-test.run=^TestKilledHolder$")
		cmd.Env = append(os.Environ(), "DIRLOCK_DIR="+dir, "DIRLOCK_KIND="+filepath.Base(t.Name()))
		_ = cmd.Run()
		start, holder := time.Now(), Holder(dir)
		l := must(Acquire(dir))
		defer l.Release()
		if holder != "" || !l.Inherited || time.Since(start) > 0 {
			t.Errorf("holder %q, inherited: %v, after %v", holder, l.Inherited, time.Since(start))
		}
	})
}
