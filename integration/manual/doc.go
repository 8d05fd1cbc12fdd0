// Package manual tests README.md and the pages under docs: their links lead somewhere, their Go code compiles, their commands print what
// the page shows, and their Python and R code runs where the machine has what it needs.
//
// In a page
//
//   - a block that begins with "$ " has commands, each followed by what it prints; "…" stands for any text, or alone on a line for any
//     lines, and times may differ. All blocks of a page run in one folder, in order. A command that ends with "&" goes on until the
//     page's end.
//   - a block of other commands is not run; commands and flags of drey in it must exist, as those in the text.
//   - ```go is a program, declarations, or statements, which see what stands above them on the page. What else they use is named by a
//     comment above: <!-- go: post *drey.Posterior -->
//   - <!-- file: NAME --> above a block gives the commands a file: with the text of a block that has a language, or the one of that name beside the page.
//   - ```python and ```r blocks of a page are one program, which runs after the commands. A block ```output after one of them shows what it
//     prints.
//
// Pages that integration/reference generates are checked only for their links.
//
// go test ./integration/manual -update writes what commands print into the pages.
package manual
