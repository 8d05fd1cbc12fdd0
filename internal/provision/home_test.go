package provision

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
)

func TestList(t *testing.T) {
	dir := t.TempDir()
	t.Setenv(HomeVariable, dir)
	if all := List(); len(all) > 0 {
		t.Fatalf("%d clusters in an empty folder", len(all))
	}
	for i, name := range []string{"first", "last", "second", "begun"} {
		c, err := Open(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.MkdirAll(c.Dir(), 0o700); err != nil {
			t.Fatal(err)
		}
		if name == "begun" { // a drey up that was interrupted at once has left only its folder
			continue
		}
		c.Called = time.Unix([]int64{1, 3, 2}[i], 0)
		if err := c.save(); err != nil {
			t.Fatal(err)
		}
	}
	var names []string
	for _, c := range List() {
		names = append(names, c.Name())
	}
	if got := strings.Join(names, " "); got != "last second first" {
		t.Errorf("clusters %s, want the latest first", got)
	}

	if err := os.WriteFile(filepath.Join(dir, "clusters", "last", clusterFile), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open("last"); err == nil || !strings.Contains(err.Error(), clusterFile) {
		t.Errorf("a damaged file: %v, want an error that names it", err)
	}
	if all := List(); len(all) != 2 || all[0].Name() != "second" {
		t.Errorf("%d clusters beside a damaged one, want 2", len(all))
	}
}

func TestFetched(t *testing.T) {
	t.Setenv(HomeVariable, t.TempDir())
	c, err := Open("local")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(c.Dir(), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, draws := range []uint64{10, 30, 20} {
		if err := c.Keep("radon-1", draws); err != nil {
			t.Fatal(err)
		}
	}
	if a, b := c.Fetched("radon-1"), c.Fetched("radon-10"); a != 30 || b != 0 {
		t.Errorf("%d draws fetched of one run and %d of another, want 30 and 0", a, b)
	}
}

// TestRenewal checks that credentials are renewed shortly before they expire, and no earlier.
func TestRenewal(t *testing.T) {
	t.Setenv(HomeVariable, t.TempDir())
	c, err := Open("local")
	if err != nil {
		t.Fatal(err)
	}
	if err := auth.WriteCertificates(c.path(certsDir), nil, time.Now().AddDate(0, -11, 0)); err != nil {
		t.Fatal(err)
	}
	var until [3]time.Time
	for i := range until {
		has, err := auth.Load(c.Credentials())
		if err != nil {
			t.Fatal(err)
		}
		until[i] = has.Until()
		if err := c.ensureCredentials(); err != nil {
			t.Fatal(err)
		}
	}
	if time.Until(until[1]) < minValidity || until[2] != until[1] {
		t.Errorf("credentials hold until %v, want new ones once", until)
	}
}
