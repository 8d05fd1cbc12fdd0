package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

// TestOtherModel: a run of an earlier version does not go on where the model stores other sites, or the data are others; the error says what
// differs. A run that is done stays as it was.
func TestOtherModel(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(unpack(t, "runs"), "done")
	path := filepath.Join(dir, "run.json")
	text := read(t, path)
	for _, c := range []struct{ now, then, want string }{
		{`"name": "rate"`, `"name": "pace"`, "the model has changed since: it has no site pace"},
		{`"dtype": "f64"`, `"dtype": "f32"`, "it has the site latent level of type f64 and shape [], the run latent level of type f32 and shape []"},
		{`"sha256": "31`, `"sha256": "13`, "the data differ"},
	} {
		if err := os.WriteFile(path, []byte(strings.Replace(text, c.now, c.then, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		var said bytes.Buffer
		cmd := command(t, "wards", "extend", dir, "--draws", "5")
		cmd.Stderr = &said
		if err := cmd.Run(); err == nil || !strings.Contains(said.String(), c.want) {
			t.Errorf("%s in the place of %s: %v, %s", c.then, c.now, err, said.String())
		}
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	_, said := must(t, "wards", "resume", dir)
	if run, err := store.ReadRun(dir); err != nil || len(run.MadeBy) > 0 || run.Versions.Drey != "(devel)" || strings.Contains(said, "which are kept") {
		t.Errorf("a run that was done is made by %+v, version %s, %v\n%s", run.MadeBy, run.Versions.Drey, err, said)
	}
}
