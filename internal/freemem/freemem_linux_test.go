package freemem

import (
	"math"
	"os"
	"path/filepath"
	"testing"
)

func TestAvailable(t *testing.T) {
	n, ok := available([]byte("MemTotal:       24000000 kB\nMemFree:         100 kB\nMemAvailable:   12000000 kB\n"))
	if !ok || n != 12000000<<10 {
		t.Errorf("%d, %v", n, ok)
	}
	if _, ok := available([]byte("MemTotal: 1 kB\n")); ok {
		t.Error("memory without its line") // kernels before 3.14
	}
}

func TestUnused(t *testing.T) {
	root := t.TempDir()
	for path, text := range map[string]string{
		"memory.max": "max\n", "memory.current": "900\n",
		"pods/memory.max": "5000\n", "pods/memory.current": "1000\n", "pods/memory.stat": "anon 400\ninactive_file 300\n",
		"pods/a/memory.max": "9000\n", "pods/a/memory.current": "700\n",
		"memory/old/memory.limit_in_bytes": "2000\n", "memory/old/memory.usage_in_bytes": "2500\n",
	} {
		path = filepath.Join(root, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for groups, want := range map[string]int64{
		"0::/pods/a\n":                          4300,
		"0::/elsewhere/b\n":                     math.MaxInt64,
		"12:memory:/old\n3:cpu:/pods\n":         0,
		"1:name=systemd:/x\n0::/pods/missing\n": 4300,
		"":                                      math.MaxInt64,
	} {
		if got := unused(root, []byte(groups)); got != want {
			t.Errorf("unused(%q) = %d, want %d", groups, got, want)
		}
	}
	for groups, want := range map[string]int64{"0::/pods/a\n": 5000, "12:memory:/old\n": 2000, "0::/elsewhere\n": math.MaxInt64} {
		if got := limit(root, []byte(groups)); got != want {
			t.Errorf("limit(%q) = %d, want %d", groups, got, want)
		}
	}
}
