package windows

import (
	"bufio"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

// user runs commands in a directory of their own, whose name has a space and a letter outside ASCII.
type user struct {
	*testing.T
	executable, dir string
}

func newUser(t *testing.T, executable string) *user {
	u := &user{t, executable, filepath.Join(t.TempDir(), "Zoë Smith")}
	if err := os.Mkdir(u.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return u
}

func (u *user) path(name string) string { return filepath.Join(u.dir, name) }

// write writes a file with Windows line endings.
func (u *user) write(name, text string) {
	u.Helper()
	if err := os.WriteFile(u.path(name), []byte(strings.ReplaceAll(text, "\n", "\r\n")), 0o644); err != nil {
		u.Fatal(err)
	}
}

func read(t testing.TB, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// command prepares a program that sees no other clusters, and leaves no process behind.
func (u *user) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = u.dir, append(os.Environ(), "DREY_HOME="+u.path("home"), "DREY_CLUSTER=", "DREY_CERTS=", "DREY_STAN_ALONE=1")
	return cmd
}

// call runs a program, which must succeed, and returns its output.
func (u *user) call(program string, args ...string) string {
	u.Helper()
	out, err := u.command(program, args...).CombinedOutput()
	if err != nil {
		u.Fatalf("%s %s: %v\n%s", filepath.Base(program), strings.Join(args, " "), err, out)
	}
	return string(out)
}

// drey runs drey with the words of line, followed by more.
func (u *user) drey(line string, more ...string) string {
	u.Helper()
	return u.call(u.executable, append(strings.Fields(line), more...)...)
}

// expect checks that a text contains a phrase.
func (u *user) expect(text, phrase string) {
	u.Helper()
	if !strings.Contains(text, phrase) {
		u.Errorf("no %q in\n%.2000s", phrase, text)
	}
}

// digest returns the SHA-256 of a run's draws and sampler statistics.
func (u *user) digest(run string) string {
	u.Helper()
	r, err := store.OpenWhole(u.path(run))
	if err != nil {
		u.Fatal(err)
	}
	defer r.Close()
	sum, err := r.Digest(store.Sampling)
	if err != nil {
		u.Fatal(err)
	}
	return sum
}

// sameDraws checks that two runs have the same draws, and returns their digest.
func (u *user) sameDraws(a, b string) string {
	u.Helper()
	sum := u.digest(a)
	if sum != u.digest(b) {
		u.Errorf("the draws of %s and %s differ", a, b)
	}
	return sum
}

// stopWhileSampling starts a command with --progress json, and calls stop once warmup has ended. It returns the exit
// status and the messages.
func (u *user) stopWhileSampling(cmd *exec.Cmd, stop func() error) (int, string) {
	u.Helper()
	events, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		u.Fatal(err)
	}
	var messages strings.Builder
	stopped := false
	for lines := bufio.NewScanner(events); lines.Scan(); {
		messages.WriteString(lines.Text() + "\n")
		if !stopped && bytes.Contains(lines.Bytes(), []byte(`"phase":"sampling"`)) {
			stopped, err = true, stop()
		}
	}
	if ended := cmd.Wait(); err != nil || !stopped || ended == nil {
		u.Fatalf("the run was not stopped while it sampled (%v):\n%s", err, &messages)
	}
	return cmd.ProcessState.ExitCode(), messages.String()
}

// exe returns the file name of an executable.
func exe(name string) string {
	if runtime.GOOS == "windows" {
		return name + ".exe"
	}
	return name
}
