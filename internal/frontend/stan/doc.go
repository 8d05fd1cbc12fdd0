// Package stan makes models of programs in Stan's language and their data.
//
// A program is run once with numbers for all that is data, and with values of drey's programs for all that depends on parameters. So sizes, indices and
// most conditions are known, and nothing has to be proved about the text. The iterations of a loop are computed side by side where they don't depend on each
// other, which is seen while they run.
package stan
