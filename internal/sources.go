// Package internal embeds the sources of the front ends, for the version of a development build.
package internal

import "embed"

// FrontEnds holds the sources that translate a Stan program, a formula or a .drey file. Its patterns are like those of
// package pkg.
//
//go:embed frontend/dreyfile/*[^t].go frontend/dreyfile/manifest.go frontend/formula/*[^t].go frontend/formula/*[^s]t.go
//go:embed frontend/stan/*[^t].go frontend/stan/*[^s]t.go frontend/stan/library/*[^t].go frontend/stan/syntax/*[^t].go
//go:embed frontend/stan/syntax/*[^s]t.go frontend/stan/syntax/ast.go frontend/stan/typecheck/*[^t].go
//go:embed frontend/stan/values/*[^t].go
var FrontEnds embed.FS
