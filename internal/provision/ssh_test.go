//go:build unix

package provision

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// script installs a command with the given name for the duration of the test.
func script(t *testing.T, dir, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
}

// TestOtherMachines checks that a machine of another platform needs its own drey of the same version, and is sent only
// credentials.
func TestOtherMachines(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	script(t, dir, "ssh", "for last; do :; done; echo Welcome; cd "+dir+" && eval \"$last\"")
	script(t, dir, "uname", "echo Plan9 mips")
	script(t, dir, "tls.key", "secret")
	l := &payload{checksum: "m1", program: "/no/such/program", certs: map[string]string{"certs/worker/tls.key": filepath.Join(dir, "tls.key")}}
	for _, c := range []struct {
		has, want string
		same      bool
	}{
		{"", "v1.2.0", false},
		{"echo drey v1.1.0, go1.26 plan9/mips", "v1.2.0", false},
		{"echo 'drey v1.2.0-dev (devel 01), go1.26 plan9/mips'", "v1.2.0", false},
		{"echo 'drey v1.2.0 (devel 01), go1.26 plan9/mips'", "v1.2.0", false},
		{"echo 'drey v1.2.0-dev (devel 01), go1.26 plan9/mips'", "(devel 02)", false},
		{"echo drey v1.2.0, go1.26 plan9/mips", "v1.2.0", true},
		{"echo 'drey v1.2.0-dev (devel 01), go1.26 plan9/mips'", "(devel 01)", true},
		{"echo 'drey (devel 01), go1.26 plan9/mips'", "(devel 01)", true},
	} {
		has := c.has
		l.version = c.want
		if has != "" {
			script(t, dir, "drey", has)
		}
		program, err := l.copyTo(context.Background(), "pi", "folder")
		if c.same {
			if err != nil || program != filepath.Join(dir, "drey") {
				t.Errorf("%q: program %q, %v", has, program, err)
			}
		} else if err == nil || !strings.Contains(err.Error(), "install drey "+c.want+" there") {
			t.Errorf("%q: %v, want advice to install drey", has, err)
		}
	}
	for name, there := range map[string]bool{"folder/certs/worker/tls.key": true, "folder/complete": true, "folder/drey": false} {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != there {
			t.Errorf("%s is there: %v, want %v", name, err == nil, there)
		}
	}
}

// TestCopyOnce: hosts with one home share a copy of the program, and a new version replaces it for all.
func TestCopyOnce(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	script(t, dir, "ssh", "for last; do :; done; cd "+dir+" && eval \"$last\"")
	for _, version := range []string{"one", "two"} {
		script(t, dir, "program", version)
		l, err := (&Cluster{dir: dir}).newPayload(filepath.Join(dir, "program"), version)
		if err == nil {
			err = each([]string{"a", "b"}, func(host string) error {
				_, err := l.copyTo(t.Context(), host, ".drey/"+host)
				return err
			})
		}
		a, errA := os.Stat(filepath.Join(dir, ".drey/a/drey"))
		b, errB := os.Stat(filepath.Join(dir, ".drey/b/drey"))
		text, _ := os.ReadFile(filepath.Join(dir, ".drey/b/drey"))
		if err = errors.Join(err, errA, errB); err != nil || !os.SameFile(a, b) || !strings.Contains(string(text), version) {
			t.Errorf("version %s: %v; the hosts have separate or old copies: %q", version, err, text)
		}
	}
}

func TestSSHError(t *testing.T) {
	for said, want := range map[string]string{
		"ann@lab: Permission denied (publickey).\n":                       "ann@lab: Permission denied (publickey): ssh lab has to work without a password (ssh-copy-id lab sees to that)",
		"No ED25519 host key is known\nHost key verification failed.\r\n": "Host key verification failed: call ssh lab once, and accept its key",
		"": "exit status 1",
	} {
		if got := sshError("lab", said, errors.New("exit status 1")).Error(); got != want {
			t.Errorf("%q gives %q, want %q", said, got, want)
		}
	}
}
