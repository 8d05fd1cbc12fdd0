//go:build !dreytrace

package drey

import (
	"embed"
	"io/fs"
)

// The patterns can't exclude tests, so golang.Unpack skips them. TestSourceIsComplete fails if a pattern is missing.
//
//go:embed go.mod go.sum LICENSE *.go
//go:embed pkg/*.go pkg/*/*.go pkg/*/*/*.go pkg/*/*/*/*.go pkg/*/*/*/*/*.go pkg/diag/*.s pkg/engine/native/*.s pkg/engine/xla/internal/dl/*.s
//go:embed internal/*.go internal/*/*.go internal/*/*/*.go internal/*/*/*/*.go internal/numeric/*.s internal/cli/skeleton internal/dashboard/files
//go:embed deploy/manifests deploy/Dockerfile deploy/release/*.go internal/version/build/stamp.txt internal/cluster/image/notices.txt
//go:embed cmd/drey/*.go examples/*/*.go examples/*/*.json bench/recipe/*.go docs/*.go docs/workflow/diagnostics.md
var source embed.FS

// Source returns the files of this module that are needed to compile a Go model, or the drey command for another
// platform. The command carries them, so that drey init, drey run and drey image work without a clone or a published
// module. Programs that don't call Source don't link them.
func Source() fs.FS { return source }
