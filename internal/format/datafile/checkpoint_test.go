package datafile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestDeltaCheckpoints reads a table whose first commits are gone. testdata/checkpoints/make.py describes its version 1.
func TestDeltaCheckpoints(t *testing.T) {
	made := func(name string) string {
		content, err := os.ReadFile(filepath.Join("testdata", "checkpoints", name+".parquet"))
		if err != nil {
			t.Fatal(err)
		}
		return string(content)
	}
	const (
		classic  = "1.checkpoint.parquet"
		first    = "1.checkpoint.0000000001.0000000002.parquet"
		second   = "1.checkpoint.0000000002.0000000002.parquet"
		byUUID   = "1.checkpoint.80a083e8-7026-4e79-81be-64bd76c43a11"
		sidecar  = "_sidecars/side car.parquet"
		head     = `{"protocol": {"minReaderVersion": 3, "readerFeatures": ["v2Checkpoint"]}} {"metaData": {"schemaString": "{}"}} `
		replaces = `{"remove": {"path": "day=2/a.parquet"}} {"add": {"path": "day=3/a.parquet"}}`
		restores = `{"add": {"path": "day=2/a.parquet"}}
			{"remove": {"path": "day=2/a.parquet", "deletionVector": {"storageType": "u", "pathOrInlineDv": "ab", "offset": 4}}}`
	)
	type log = map[string]string
	cases := map[string]struct {
		log     log
		want    string
		version int64 // 0 if the table is refused
	}{
		"classic":      {log{classic: made("classic")}, "[1 2]", 1},
		"continued":    {log{classic: made("classic"), "1.json": "not read", "2.json": replaces}, "[1 3]", 2},
		"parts":        {log{first: made("part1"), second: made("part2"), "2.json": ""}, "[1 2]", 2},
		"v2":           {log{byUUID + ".parquet": made("v2"), sidecar: made("sidecar")}, "[1 2]", 1},
		"v2-classic":   {log{classic: made("v2"), sidecar: made("sidecar"), "2.json": replaces}, "[1 3]", 2},
		"v2-json":      {log{byUUID + ".json": head + `{"sidecar": {"path": "s3://b/t/_delta_log/_sidecars/side%20car.parquet"}}`, sidecar: made("sidecar")}, "[1 2]", 1},
		"v2-inline":    {log{byUUID + ".json": head + `{"add": {"path": "day=3/a.parquet"}}`}, "[3]", 1},
		"being-made":   {log{classic: made("classic"), "2.json": replaces, "2.checkpoint.parquet": made("classic")[:100]}, "[1 3]", 2},
		"unfinished":   {log{classic: made("classic"), "2.json": replaces, "2" + first[1:]: made("part1")}, "[1 3]", 2},
		"restored":     {log{first: made("part1"), second: made("vectors"), "2.json": restores}, "[1 2]", 2},
		"vectors":      {log{first: made("part1"), second: made("vectors")}, "deletion vectors", 0},
		"managed":      {log{classic: made("managed")}, "reader feature catalogManaged", 0},
		"mapped":       {log{classic: made("mapped")}, "column mapping", 0},
		"part-lost":    {log{first: made("part1"), "1.json": ""}, "version 0 is absent, and no complete checkpoint covers it", 0},
		"gap":          {log{classic: made("classic"), "3.json": replaces}, "version 2 is absent", 0},
		"sidecar-lost": {log{classic: made("v2")}, "its sidecar side car.parquet is missing", 0},
		"headless":     {log{classic: made("sidecar")}, "lacks the table's protocol or metadata", 0},
	}
	files, rows := map[string]string{}, map[string]int{"day=1/a": 1, "day=2/a": 2, "day=3/a": 3, "day=1/old": 9}
	for table, c := range cases {
		for name, content := range c.log {
			if name != sidecar {
				name = strings.Repeat("0", 19) + name
			}
			files[table+"/_delta_log/"+name] = content
		}
		for name := range rows {
			files[table+"/"+name+".parquet"] = ""
		}
	}
	t.Chdir(writeParts(t, files))
	serveFolder(t, ".")
	for table, c := range cases {
		for name, n := range rows {
			writeParquet(t, table+"/"+name+".parquet", n, 1)
		}
		for _, path := range []string{table, "s3://lake/" + table} {
			checkOutcome(t, Options{}, path, c.want)
			if o, err := (Options{}).Pin(path); err == nil && o.Pinned.Versions[0].Version != c.version {
				t.Errorf("%s: %v, want version %d", path, o.Pinned.Versions, c.version)
			}
		}
	}
	checkTable(t, "parts", "n day", "day", "integers 1|2")
	if _, err := FingerprintOf("continued"); err != nil { // as a Slurm job does first
		t.Error(err)
	}
}

// TestDamagedCheckpoints changes bytes all over a checkpoint. Reading must end without a panic.
func TestDamagedCheckpoints(t *testing.T) {
	content, err := os.ReadFile("testdata/checkpoints/part1.parquet")
	if err != nil {
		t.Fatal(err)
	}
	name := fmt.Sprintf("_delta_log/%020d.checkpoint.parquet", 1)
	dir := writeParts(t, map[string]string{name: "", "day=1/a.parquet": ""})
	refused := 0
	for at := 0; at < len(content); at += 37 {
		content[at] ^= 0x15
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
		content[at] ^= 0x15
		if _, err := (Options{}).Pin(dir); err != nil {
			refused++
		}
	}
	if refused == 0 {
		t.Error("no damage was noticed")
	}
}
