//go:build !dreytrace

package drey

import (
	"embed"
	"io/fs"
)

// moduleFiles has no test, so that editing one doesn't rebuild this package and all that import it. A pattern can't exclude
// a suffix, so the Go files are matched by the last letter in which their names differ from _test.go. A pattern must
// match some file: delete one that no longer does. TestSourceIsComplete in integration/library prints any that is missing,
// and the command in version.go rewrites those of the sources under internal.
//
//go:embed *[^t].go *[^s]t.go *[^e]st.go
//go:embed pkg/*[^t].go
//go:embed pkg/*/*[^t].go pkg/*/*[^s]t.go pkg/*/*[^e]st.go pkg/*/*[^t]est.go
//go:embed pkg/*/*/*[^t].go pkg/*/*/*[^s]t.go
//go:embed internal/*/*.s internal/*/*[^e]st.go internal/*/*[^s]t.go internal/*/*[^t].go internal/*/*[^t]est.go
//go:embed internal/*/*/*.s internal/*/*/*[^e]st.go internal/*/*/*[^s]t.go internal/*/*/*[^t].go internal/*/*/*[^t]est.go
//go:embed internal/*/*/*/*[^e]st.go internal/*/*/*/*[^s]t.go internal/*/*/*/*[^t].go internal/*/*/*/*[^t]est.go
//go:embed internal/*/*/*/*/*.s internal/*/*/*/*/*[^s]t.go internal/*/*/*/*/*[^t].go internal/*/*/*/*/*[^t]est.go
//go:embed deploy/manifests/*[^t].go
//go:embed deploy/release/*[^t].go
//go:embed cmd/drey/*[^t].go
//go:embed examples/*/*[^t].go
//go:embed bench/recipe/*[^t].go
//go:embed docs/*[^t].go
//go:embed pkg/diag/*.s
//go:embed internal/cli/skeleton internal/dashboard/files internal/version/build/stamp.txt internal/provision/image/notices.txt
//go:embed go.mod go.sum LICENSE deploy/manifests/*.yaml docs/workflow/diagnostics.md
//go:embed examples/[^t]*/*.json examples/t[^e]*/*.json
var moduleFiles embed.FS

// Source returns the files of this module that are needed to compile a Go model, or the drey command for another
// platform. The command carries them, so that drey init, drey run and drey image work without a clone or a published
// module. Programs that don't call Source don't link them.
func Source() fs.FS { return moduleFiles }
