//go:build unix

package provision

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

// fakeVariable makes the test binary act as kubectl. Its value is the directory that holds the pods' states.
const fakeVariable = "DREY_FAKE_KUBECTL"

func TestMain(m *testing.M) {
	if os.Getenv(forwardingVariable) != "" {
		os.Exit(forwardAndWait())
	}
	if dir := os.Getenv(fakeVariable); dir != "" {
		os.Exit(fakeKubectl(dir, os.Args[1:]))
	}
	os.Exit(m.Run())
}

// fakeKubectl forwards a port like kubectl, to a pod that is up, deleted, or on a powered-off node that never responds.
func fakeKubectl(dir string, args []string) int {
	pod := filepath.Base(args[len(args)-2])
	file, err := os.OpenFile(filepath.Join(dir, "calls"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return 1
	}
	_, _ = fmt.Fprintln(file, pod)
	state, _ := os.ReadFile(filepath.Join(dir, pod))
	if string(state) == "gone" {
		fmt.Fprintf(os.Stderr, "Error from server (NotFound): pods %q not found\n", pod)
		return 1
	}
	local, remote, _ := strings.Cut(args[len(args)-1], ":")
	l, err := net.Listen("tcp", "127.0.0.1:"+cmp.Or(local, "0"))
	if err != nil {
		return 1
	}
	fmt.Printf("Forwarding from %s -> %s\n", l.Addr(), remote)
	if remote == pagePort {
		err := http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if state, _ := os.ReadFile(filepath.Join(dir, pod)); string(state) == "ends" {
				os.Exit(1)
			}
			_, _ = io.WriteString(w, pod)
		}))
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	var open []net.Conn // keeps the garbage collector from closing them
	defer func() { runtime.KeepAlive(open) }()
	for {
		conn, err := l.Accept()
		if err != nil {
			return 1
		}
		open = append(open, conn)
		if state, _ := os.ReadFile(filepath.Join(dir, pod)); string(state) == "ends" {
			fmt.Fprintln(os.Stderr, "error: lost connection to pod")
			return 1
		} else if string(state) == "" {
			_, _ = io.WriteString(conn, "INFO from "+pod+"\n")
		}
	}
}

// kubernetes returns a port forward to three coordinators of a fake cluster, the directory of their states, and a
// function that changes a state.
func kubernetes(t *testing.T) (f *Forward, dir string, is func(pod, state string)) {
	dir = t.TempDir()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(program, filepath.Join(dir, "kubectl")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	t.Setenv(fakeVariable, dir)
	f = &Forward{ctx: t.Context(), at: &Kubernetes{Context: "c", Namespace: "n", Coordinators: 3}, name: "drey"}
	// Only the wait for a greeting that never comes may expire. Without that timeout, TestForward hangs.
	f.adjustTimeout = func(pod string, usual time.Duration) time.Duration {
		if state, _ := os.ReadFile(filepath.Join(dir, pod)); string(state) == "silent" && usual == greetTimeout {
			return 100 * time.Millisecond
		}
		return time.Hour
	}
	return f, dir, func(pod, state string) {
		if err := os.WriteFile(filepath.Join(dir, "drey-coordinator-"+pod), []byte(state), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// TestForwardedPage checks that the dashboard keeps its address when the coordinator that serves it is gone.
func TestForwardedPage(t *testing.T) {
	f, _, is := kubernetes(t)
	ctx, cancel := context.WithCancel(t.Context())
	f.ctx = ctx
	opened, ended := make(chan string, 2), make(chan error, 1)
	go func() { ended <- f.Page(func(address string) { opened <- address }) }()
	address := <-opened
	serves := func(pod string) {
		t.Helper()
		for until := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
			if answer, err := http.Get("http://" + address); err == nil {
				text, _ := io.ReadAll(answer.Body)
				_ = answer.Body.Close()
				if string(text) == "drey-coordinator-"+pod {
					return
				}
			}
			if time.Now().After(until) {
				t.Fatalf("coordinator %s serves no page at %s", pod, address)
			}
		}
	}
	serves("0")
	is("0", "ends")
	serves("1")
	cancel()
	if err := <-ended; err != nil || len(opened) > 0 {
		t.Errorf("ended with %v; the page was opened %d times more", err, len(opened))
	}
}

// TestForward checks that a connection reaches a live coordinator, even after the previous forward has ended or hung.
func TestForward(t *testing.T) {
	f, dir, is := kubernetes(t)
	ctx, cancel := context.WithCancel(t.Context())
	f.ctx = ctx
	reaches := func(pod string) {
		t.Helper()
		conn, err := f.Dial()
		if err != nil || f.Err() != nil {
			t.Fatalf("%v, %v", err, f.Err())
		}
		defer conn.Close()
		line, err := bufio.NewReader(conn).ReadString('\n')
		if line != "INFO from drey-coordinator-"+pod+"\n" || err != nil {
			t.Errorf("read %q, %v, want what coordinator %s says", line, err, pod)
		}
	}
	reaches("0")
	reaches("0")
	is("0", "ends")
	is("1", "silent")
	reaches("2")
	is("2", "ends")
	is("0", "gone")
	is("1", "")
	reaches("1")
	calls, err := os.ReadFile(filepath.Join(dir, "calls"))
	if got, want := strings.ReplaceAll(string(calls), "drey-coordinator-", ""), "0\n1\n2\n0\n1\n"; got != want || err != nil {
		t.Errorf("forwards to %q, want %q (%v)", got, want, err)
	}

	is("1", "ends")
	is("2", "gone")
	if _, err := f.Dial(); err == nil || !strings.Contains(f.Err().Error(), "drey-coordinator-1 does not answer") {
		t.Errorf("without a coordinator: %v", err)
	}
	cancel()
	if _, err := f.Dial(); err == nil || !strings.Contains(err.Error(), "canceled") {
		t.Errorf("after the end of the command: %v", err)
	}
	if err := f.Close(); err != nil || f.cmd != nil {
		t.Errorf("closed with %v", err)
	}
}
