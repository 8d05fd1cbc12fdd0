package config_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/provision/config"
)

func TestParsePeers(t *testing.T) {
	got, err := config.ParsePeers("a=host-a,b=10.0.0.2:5000,c=[::1]:7")
	want := []config.Peer{{ID: "a", Host: "host-a", Port: config.DefaultPeerPort}, {ID: "b", Host: "10.0.0.2", Port: 5000}, {ID: "c", Host: "::1", Port: 7}}
	if err != nil || len(got) != 3 || got[0] != want[0] || got[1] != want[1] || got[2] != want[2] {
		t.Errorf("%v, %v", got, err)
	}
	if got, err := config.ParsePeers(""); err != nil || got != nil {
		t.Errorf("none: %v, %v", got, err)
	}
	for _, bad := range []string{"a", "a=", "=host", "a b=host", "a=h:0", "a=h:65535", "a=h:x", "a=h,a=g", "a=h,"} {
		if got, err := config.ParsePeers(bad); err == nil {
			t.Errorf("%q: %v", bad, got)
		}
	}
}

func TestValidate(t *testing.T) {
	good := config.Coordinator{Dir: "d", Listen: config.DefaultListen, ID: "a"}
	if err := good.Validate(); err != nil {
		t.Error(err)
	}
	three := []config.Peer{{ID: "a", Host: "h", Port: 1}, {ID: "b", Host: "i", Port: 1}, {ID: "c", Host: "j", Port: 1}}
	for want, change := range map[string]func(*config.Coordinator){
		"--dir is missing":       func(c *config.Coordinator) { c.Dir = "" },
		"--id":                   func(c *config.Coordinator) { c.ID = "a.b" },
		"--listen":               func(c *config.Coordinator) { c.Listen = "nowhere" },
		"want HOST:PORT":         func(c *config.Coordinator) { c.Listen = "nowhere:70000" },
		`--peers has no "x"`:     func(c *config.Coordinator) { c.ID, c.Peers = "x", three },
		"--leader-timeout 1ms":   func(c *config.Coordinator) { c.LeaderTimeout = time.Millisecond },
		"want 1 to 55 letters":   func(c *config.Coordinator) { c.ID = strings.Repeat("x", 56) },
		"not a coordinator":      func(c *config.Coordinator) { c.Credentials = credentials(t, auth.Worker) },
		"are for a client, not ": func(c *config.Coordinator) { c.Credentials = credentials(t, auth.Client) },
	} {
		bad := good
		change(&bad)
		if err := bad.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	worker := config.Worker{Slots: -1, Common: config.Common{Credentials: credentials(t, auth.Coordinator)}}
	for _, want := range []string{"--cluster is missing", "--slots -1", "not a worker"} {
		if err := worker.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func credentials(t *testing.T, role auth.Role) *auth.Credentials {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "certs")
	if err := auth.WriteTrial(dir, nil, time.Now()); err != nil {
		t.Fatal(err)
	}
	c, err := auth.Load(filepath.Join(dir, string(role)))
	if err != nil {
		t.Fatal(err)
	}
	return c
}
