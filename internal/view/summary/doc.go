// Package summary presents a run to people: the table of parameters, the warnings with their remedies, and the results
// of cross-validation. It computes no diagnostics itself; package results does.
//
// Warnings applies the usual thresholds: R-hat above 1.01 and an ESS below 100 per chain (Vehtari, Gelman, Simpson,
// Carpenter & Bürkner 2021), E-BFMI below 0.3 (Betancourt 2016), any divergence, and for variational fits a Pareto k
// above 0.7 (Yao, Vehtari, Simpson & Gelman 2018). Explain looks in the data for a cause of bad diagnostics, such as
// separation or collinearity. Remedies that change the model are phrased in its language (language.go).
//
// Every warning has a kind, which names its section of docs/workflow/diagnostics.md. integration/remedies follows each
// remedy on a model that triggers it.
package summary
