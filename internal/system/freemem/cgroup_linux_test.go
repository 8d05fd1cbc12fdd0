package freemem

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLimits(t *testing.T) {
	const (
		v1        = "40 36 0:36 / DIR rw,relatime shared:9 - cgroup cgroup rw,memory\n"
		v2        = "46 36 0:42 / DIR rw - cgroup2 cgroup2 rw,nsdelegate\n"
		unlimited = "9223372036854771712"
		none      = math.MaxInt64
	)
	type files = map[string]string
	pods := files{
		"memory.max": "max", "memory.current": "900",
		"pods/memory.max": "5000", "pods/memory.current": "1000", "pods/memory.stat": "anon 400\ninactive_file 300",
		"pods/a/memory.max": "9000", "pods/a/memory.high": "max", "pods/a/memory.current": "700",
	}
	for name, c := range map[string]struct {
		mounts, groups  string
		files           files
		limit, headroom int64
	}{
		"v2, the parent's limit is lower": {v2, "0::/pods/a\n", pods, 5000, 4300},
		"v2, no limit":                    {v2, "0::/elsewhere/b\n", pods, none, none},
		"v2 beside v1":                    {v2, "1:name=systemd:/x\n0::/pods/missing\n", pods, 5000, 4300},
		"no cgroups":                      {v2, "", pods, none, none},
		"v2, outside the namespace":       {v2, "0::/../other\n", files{"memory.max": "10"}, none, none},
		"v2, active page cache": {v2, "0::/\n", files{"memory.max": "8192", "memory.current": "8188",
			"memory.stat": "anon 50\nfile 8100\ninactive_file 100\nactive_file 8000\nslab_reclaimable 38"}, 8192, 8142},
		"v2, tmpfs is used memory": {v2, "0::/\n", files{"memory.max": "8192", "memory.current": "8000",
			"memory.stat": "file 8000\nshmem 7000\nactive_anon 7000\ninactive_file 1000"}, 8192, 1192},
		"v2, siblings fill the parent": {v2, "0::/job/task\n", files{"job/memory.max": "9000", "job/memory.current": "8500",
			"job/task/memory.max": "2000", "job/task/memory.current": "100"}, 2000, 500},
		"v2, memory.high": {v2, "0::/user\n", files{"user/memory.max": "max", "user/memory.high": "3000", "user/memory.current": "100"}, 3000, 2900},
		"v1, over the limit": {v1, "12:memory:/old\n3:cpu:/pods\n",
			files{"old/memory.limit_in_bytes": "2000", "old/memory.usage_in_bytes": "2500"}, 2000, 0},
		"v1, page cache of a Slurm task": {v1, "5:memory:/job/task\n", files{
			"job/memory.limit_in_bytes": "8192", "job/memory.usage_in_bytes": "8188",
			"job/memory.stat":                "inactive_file 0\ntotal_inactive_file 8000\ntotal_active_file 138",
			"job/task/memory.limit_in_bytes": unlimited, "job/task/memory.usage_in_bytes": "8188",
			"job/task/memory.stat": "hierarchical_memory_limit 8192\ntotal_inactive_file 8000\ntotal_active_file 138"}, 8192, 8142},
		"v1, a limit above the container": {"1 1 0:1 /pod/c DIR ro - cgroup cgroup rw,memory\n", "5:memory:/pod/c\n", files{
			"memory.limit_in_bytes": unlimited, "memory.usage_in_bytes": "100", "memory.stat": "hierarchical_memory_limit 4000"}, 4000, 3900},
		"v1, a limit within the container": {"1 1 0:1 /pod/c DIR ro - cgroup cgroup rw,cpu,memory\n", "5:cpu,memory:/pod/c/job\n", files{
			"memory.limit_in_bytes": "4000", "job/memory.limit_in_bytes": "1000", "job/memory.usage_in_bytes": "100"}, 1000, 900},
		"v1, no limit": {v1, "5:memory:/\n", files{"memory.limit_in_bytes": unlimited, "memory.stat": "hierarchical_memory_limit " + unlimited}, none, none},
	} {
		dir := filepath.Join(t.TempDir(), "control groups")
		for path, text := range c.files {
			path = filepath.Join(dir, path)
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		mounts := parseMounts(strings.ReplaceAll(c.mounts, "DIR", strings.ReplaceAll(dir, " ", `\040`)))
		if limit, headroom := limits(mounts, c.groups); limit != c.limit || headroom != c.headroom {
			t.Errorf("%s: limit %d and headroom %d, want %d and %d", name, limit, headroom, c.limit, c.headroom)
		}
	}
}
