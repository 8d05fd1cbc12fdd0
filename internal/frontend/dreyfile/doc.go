// Package dreyfile reads program files (.drey): models exported from another system, such as NumPyro or PyMC, together
// with their data.
//
// A program file is a zip archive. manifest.json describes the sites and lists the other entries with their SHA-256
// digests: the programs (the log density, the constraining transform and others) as StableHLO text, and the data as
// NumPy .npy arrays. docs/reference/drey-file.md specifies the format.
package dreyfile
