package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
	"github.com/drey-sampler/drey/internal/dev/require"
)

// room is the size in bytes of the file system that fills: a run of these tests takes much less.
const room = 64 << 20

// needSmallDisk skips a test where no file system can be mounted.
func needSmallDisk(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("skipped: processes of a cluster take seconds")
	}
	if out, err := exec.Command("unshare", "--user", "--map-root-user", "--mount", "mount", "-t", "tmpfs", "none", t.TempDir()).CombinedOutput(); err != nil {
		require.Skip(t, "namespaces", fmt.Sprintf("no disk to fill: unshare and mount: %v: %s", err, out))
	}
}

// TestDiskFills: the disk of the draws or of the messages fills, in warmup or in sampling, and later there is room again. Blocks wait meanwhile,
// and none is lost.
func TestDiskFills(t *testing.T) {
	needSmallDisk(t)
	for _, c := range []struct {
		name, folder string
		at           uint64 // draws
		says         string
	}{
		{"draws in warmup", "runs", 0, "failed to store blocks; will retry"},
		{"draws in sampling", "runs", 4000, "failed to store blocks; will retry"},
		{"messages in warmup", "nats", 0, "the message store's disk is full"},
		{"messages in sampling", "nats", 4000, "the message store's disk is full"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			path, err := executable.Drey()
			if err != nil {
				t.Fatal(err)
			}
			dir, address := t.TempDir(), addresses(t, 1)[0]
			small := filepath.Join(dir, c.folder)
			if err := os.Mkdir(small, 0o755); err != nil {
				t.Fatal(err)
			}
			script := fmt.Sprintf(`mount -t tmpfs -o size=%d none "$1" && exec "$2" coordinator --dir "$3" --listen "$4"`, room)
			coordinator := begin(t, exec.Command("unshare", "--user", "--map-root-user", "--mount", "sh", "-c", script, "sh", small, path, dir, address))
			coordinator.says(t, "msg=ready")
			u := user{cluster: "nats://" + address}
			worker := start(t, "worker", "--nats", u.cluster, "--slots", "2")
			s := schools{seed: 26, draws: 24000}
			run := s.submit(t, u)
			if c.at == 0 {
				worker.leasesPack(t)
			}
			u.reaches(t, run, c.at)
			ballast := filepath.Join("/proc", fmt.Sprint(coordinator.cmd.Process.Pid), "root", small, "ballast")
			fill(t, ballast)
			coordinator.says(t, c.says)
			if err := os.Remove(ballast); err != nil {
				t.Fatal(err)
			}
			if c.folder == "nats" {
				coordinator.says(t, "the message store's disk has space again")
			}
			s.check(t, u, run)
		})
	}
}

// TestFullVolume: the one volume of a coordinator fills to the last byte during a run. drey ls, pull and rm work, also after a
// crash, and the space of the removed run lets the other finish.
func TestFullVolume(t *testing.T) {
	needSmallDisk(t)
	for name, crashes := range map[string]bool{"running": false, "restarted": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			mount, address := t.TempDir(), addresses(t, 1)[0]
			script := fmt.Sprintf(`mount -t tmpfs -o size=%d none "$1" && echo mounted >&2 && exec sleep 3600`, 2*room)
			holder := begin(t, exec.Command("unshare", "--user", "--map-root-user", "--mount", "sh", "-c", script, "sh", mount))
			holder.says(t, "mounted")
			volume := filepath.Join("/proc", fmt.Sprint(holder.cmd.Process.Pid), "root", mount)
			startCoordinator := func() *process {
				p := start(t, "coordinator", "--dir", volume, "--listen", address)
				p.says(t, "msg=ready")
				return p
			}
			coordinator := startCoordinator()
			u := user{cluster: "nats://" + address}
			worker := start(t, "worker", "--nats", u.cluster, "--slots", "2")
			large := schools{seed: 27, draws: 20000}
			old := large.submit(t, u)
			coordinator.says(t, "compacted a run's files")
			reviewed := regexp.MustCompile(`msg="job finished" .*job=` + old + `_[0-9a-f]+ `) // a download waits for the review
			await(t, "the run is reviewed", func() bool { return reviewed.MatchString(coordinator.out.String()) })
			worker.signal(t, syscall.SIGSTOP)
			s := schools{seed: 26, draws: 2000}
			run := s.submit(t, u)

			ballast := filepath.Join(volume, "ballast")
			fill(t, ballast+"1")
			worker.signal(t, syscall.SIGCONT)
			coordinator.says(t, "the disk is full: no draws are stored")
			if crashes {
				coordinator.kill()
				fill(t, ballast+"2")
				startCoordinator()
			}
			fill(t, ballast+"3")
			if listed := u.must(t, "ls"); !strings.Contains(listed, old) || !strings.Contains(listed, run) {
				t.Errorf("drey ls prints\n%s", listed)
			}
			pulled := filepath.Join(t.TempDir(), "pulled")
			u.must(t, "pull", old, pulled)
			if export(t, pulled) != export(t, filepath.Join(volume, "runs", old)) {
				t.Error("the download has other draws than the coordinator")
			}
			u.must(t, "rm", "--yes", old)
			s.check(t, u, run)
			if _, err := os.Stat(filepath.Join(volume, "runs", old)); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("the removed run's directory: %v", err)
			}
		})
	}
}

// fill writes a file until nothing more has room beside it.
func fill(t *testing.T, path string) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for size := 1 << 20; size > 0; size /= 2 {
		for {
			if _, err := f.Write(make([]byte, size)); err != nil {
				break
			}
		}
	}
}
