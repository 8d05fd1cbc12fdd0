//go:build unix

package provision

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestPrompts: a credential plugin's words are shown while kubectl waits, once, and without kubectl's own.
func TestPrompts(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir+":/usr/bin:/bin")
	answered := filepath.Join(dir, "answered")
	script(t, dir, "kubectl", `{
echo "To sign in, enter the code ABCD1234"
echo 'E1227 12:00:00.000000 1 memcache.go:265] "Unhandled Error"'
echo "To sign in, enter the code ABCD1234"
printf "Password: "
until [ -e `+answered+` ]; do sleep 0.05; done
echo "Unable to connect to the server: getting credentials"
} >&2; exit 1`)
	for name, call := range map[string]func(context.Context) error{
		"get": func(ctx context.Context) error { _, err := kubectl(ctx, nil, "get", "pods"); return err },
		"port-forward": func(ctx context.Context) error {
			return (&Forward{ctx: ctx, at: &Kubernetes{}}).open()
		},
	} {
		_ = os.Remove(answered)
		var shown []string
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		err := call(WithPrompts(ctx, func(line string) {
			if shown = append(shown, line); line == "Password:" {
				_ = os.WriteFile(answered, nil, 0o600)
			}
		}))
		cancel()
		if !slices.Equal(shown, []string{"To sign in, enter the code ABCD1234", "Password:"}) || !strings.HasSuffix(fmt.Sprint(err), "getting credentials") {
			t.Errorf("%s: shows %q, ends with %v", name, shown, err)
		}
	}
}

// forwardingVariable makes the test binary open a port forward, print its port and wait.
const forwardingVariable = "DREY_TEST_FORWARDING"

func forwardAndWait() int {
	_ = os.Unsetenv(forwardingVariable)
	f := &Forward{ctx: context.Background(), at: &Kubernetes{}, name: "drey"}
	if f.open() != nil {
		return 1
	}
	fmt.Println(f.port)
	time.Sleep(time.Minute)
	return 0
}

// TestForwardEndsWithDrey: kubectl port-forward does not outlive a drey that is killed.
func TestForwardEndsWithDrey(t *testing.T) {
	kubernetes(t)
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	drey := exec.Command(program)
	drey.Env = append(drey.Environ(), forwardingVariable+"=1")
	out, err := drey.StdoutPipe()
	if err == nil {
		err = drey.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	port, _ := bufio.NewReader(out).ReadString('\n')
	conn, err := net.Dial("tcp", "127.0.0.1:"+strings.TrimSpace(port))
	if err == nil {
		defer conn.Close()
		_, err = bufio.NewReader(conn).ReadString('\n')
	}
	_ = drey.Process.Kill()
	_ = drey.Wait()
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := io.ReadAll(conn); os.IsTimeout(err) {
		t.Error("kubectl port-forward is still running")
	}
}
