// Package pkg identifies builds of drey that have no version.
//
// This package is part of drey's implementation, and not meant for users.
package pkg

import (
	"embed"
	"sync"

	"github.com/drey-sampler/drey/internal/version/checksum"
)

// sources determine the programs of a model and its sampler. The patterns avoid names that end in st.go, so that editing
// a test doesn't rebuild this package. The command in the root's version.go rewrites them.
//
//go:embed adapt/*[^s]t.go adapt/*[^t].go
//go:embed bundle/*[^s]t.go bundle/*[^t].go bundle/*[^t]est.go
//go:embed dataset/*[^t].go
//go:embed diag/*.s diag/*[^e]st.go diag/*[^s]t.go diag/*[^t].go
//go:embed dist/*[^e]st.go dist/*[^s]t.go dist/*[^t].go
//go:embed gmrf/*[^e]st.go gmrf/*[^s]t.go gmrf/*[^t].go
//go:embed gp/*[^s]t.go gp/*[^t].go
//go:embed kernels/*[^s]t.go kernels/*[^t].go
//go:embed model/*[^s]t.go model/*[^t].go
//go:embed network/*[^t].go
//go:embed ode/*[^t].go
//go:embed regress/*[^t].go
//go:embed rng/*[^t].go
//go:embed tensor/*[^s]t.go tensor/*[^t].go
//go:embed tensor/eval/*[^s]t.go tensor/eval/*[^t].go
//go:embed tensor/linalg/*[^t].go
//go:embed tensor/solve/*[^s]t.go tensor/solve/*[^t].go
//go:embed tensor/special/*[^t].go
//go:embed tensor/stablehlo/*[^s]t.go tensor/stablehlo/*[^t].go
var sources embed.FS

// Digest returns 16 hex digits that identify the sources in this folder on which programs depend.
var Digest = sync.OnceValue(func() string { return checksum.Of("", sources) })
