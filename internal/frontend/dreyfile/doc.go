// Package dreyfile reads program files: models that were written elsewhere, NumPyro's for example, with their data.
// docs/reference/drey-file.md describes the format.
package dreyfile
