package build

import (
	"runtime/debug"
	"strings"
	"testing"
)

// TestRecordedCommit: only the unmodified commit of this number's tag has the bare number.
func TestRecordedCommit(t *testing.T) {
	const release, dev = "v" + Number, "v" + Number + "-dev.20260102030405.g01234567"
	for _, c := range []struct{ path, version, modified, want string }{
		{ModulePath, release, "false", release},
		{ModulePath, release + "+dirty", "true", dev + ".dirty"},
		{ModulePath, "v0.0.1", "false", dev},
		{ModulePath, "v0.0.0-20260102030405-0123456789ab", "false", dev},
		{"example.org/model", release, "false", release + "-dev"}, // a commit of the user's repository
	} {
		info := &debug.BuildInfo{Main: debug.Module{Path: c.path, Version: c.version}, Settings: []debug.BuildSetting{
			{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.time", Value: "2026-01-02T03:04:05Z"}, {Key: "vcs.modified", Value: c.modified},
		}}
		if got := recordedCommit(info).Version(); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

// TestStamp: a development build's stamp does not change what workers and stored runs are compared by.
func TestStamp(t *testing.T) {
	unstamped := Drey()
	if Stamp != "" || !strings.HasPrefix(unstamped, "(devel ") {
		t.Fatalf("stamp.txt holds %q and the version is %s: the file must be empty in the repository", Stamp, unstamped)
	}
	defer func() { Stamp = "" }()
	Stamp = "v" + Number + "-dev.20260102030405.g01234567"
	if Drey() != unstamped || Label() != Stamp+" "+unstamped {
		t.Errorf("a development build is %s, labelled %s", Drey(), Label())
	}
	Stamp = "v" + Number
	if Drey() != Stamp || Label() != Stamp {
		t.Errorf("a release is %s, labelled %s", Drey(), Label())
	}
}
