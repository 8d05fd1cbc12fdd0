// Package formula compiles regression formulas such as y ~ x + (1 | g) into models.
//
// The notation is that of Wilkinson & Rogers (1973) as R implements it, with the random effects of lme4 (Bates et al.
// 2015) and the families, addition terms and distributional parameters of brms (Bürkner 2017). A formula relates a
// response to a linear predictor through a family and a link. The linear predictor is a sum of terms: fixed effects,
// random intercepts and slopes, smooths, latent fields and offsets. A term is a product of factors (categorical
// columns, coded by contrasts) and covariates (numeric ones).
//
// Compilation has four stages:
//
//  1. [Read] parses the statements (formula.go, parse.go).
//  2. Operators expand into terms (terms.go, statements.go), whose columns form the model frame (modelframe.go).
//  3. Terms are coded (codedterm.go) and get default priors scaled to the data (autoscale.go, prior.go).
//  4. The linear predictors (predictor.go) and the likelihood (likelihood.go) become a typed tree (expr.go).
//
// The frame of a large or streamed table holds only a sample, and asks a survey about the other rows (surveyedframe.go,
// sample.go, allrows.go).
//
// [Formula.New] evaluates that tree for drey run, and [Formula.Source] prints it as Go for drey init, so both build the
// same model, and give the same draws with the same settings (ADR 0060).
package formula
