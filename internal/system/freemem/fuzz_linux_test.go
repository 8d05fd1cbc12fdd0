package freemem

import (
	"reflect"
	"strings"
	"testing"
)

// FuzzMounts checks that every mount has a line of its own.
func FuzzMounts(f *testing.F) {
	f.Add("30 23 0:26 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n31 23 0:27 /a\\040b /m rw - cgroup cgroup rw,memory\n")
	f.Fuzz(func(t *testing.T, text string) {
		var byLine []mount
		for line := range strings.Lines(text) {
			byLine = append(byLine, parseMounts(line)...)
		}
		if all := parseMounts(text); !reflect.DeepEqual(all, byLine) {
			t.Errorf("got %v, and line by line %v", all, byLine)
		}
	})
}
