package build

import (
	"cmp"
	_ "embed"
	"runtime/debug"
	"strings"
	"time"
)

// Number is the version number of the next release, or of this one in a tagged commit. make set-version changes it
// together with its copies in other formats.
const Number = "0.2.0"

// Stamp is the version that deploy/release gave this build, or "". It is an embedded file, not a linker flag, so that the
// source which the executable carries has it too, and a Go model compiled from that source is of the same version.
//
//go:embed stamp.txt
var Stamp string

// Commit describes the checkout that a program is built from.
type Commit struct {
	Hash     string // "" if it is unknown
	Time     time.Time
	Tagged   bool // with v and [Number]
	Modified bool // there are uncommitted changes
}

// Version returns v0.2.0 for a release, and otherwise a pre-release such as v0.2.0-dev.20261230093921.g4a91db30. That is
// valid in Semantic Versioning 2.0.0 and, since it has no plus sign, as the tag of an image.
func (c Commit) Version() string {
	const release, hashDigits = "v" + Number, 8
	switch {
	case len(c.Hash) < hashDigits:
		return release + "-dev"
	case c.Tagged && !c.Modified:
		return release
	}
	v := release + "-dev." + c.Time.UTC().Format("20060102150405") + ".g" + c.Hash[:hashDigits]
	if c.Modified {
		v += ".dirty"
	}
	return v
}

// Version returns the version of drey in this program, which names the commit unless it is a release.
func Version() string {
	info, _ := debug.ReadBuildInfo()
	return cmp.Or(Release(), Stamp, recordedCommit(info).Version())
}

// recordedCommit returns the commit that go build recorded, if the main module is drey's.
func recordedCommit(info *debug.BuildInfo) (c Commit) {
	if info == nil || info.Main.Path != ModulePath {
		return c
	}
	c.Tagged = info.Main.Version == "v"+Number
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			c.Hash = s.Value
		case "vcs.time":
			c.Time, _ = time.Parse(time.RFC3339, s.Value) // the go command wrote it
		case "vcs.modified":
			c.Modified = s.Value == "true"
		}
	}
	return c
}

// Label returns [Version], followed by [Drey] if that differs.
func Label() string {
	return strings.TrimSuffix(Version()+" "+Drey(), " "+Version())
}
