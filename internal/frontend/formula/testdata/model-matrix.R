# Writes model-matrix.json: what R's model.matrix makes of formulas. Run it with Rscript; it needs the package jsonlite.
library(splines)
d <- data.frame(
  a = rep(c("p", "q", "r"), 4), b = rep(c("u", "v"), each = 6), c = rep(c("k", "l", "l", "k"), 3),
  x = c(1.5, -0.5, 2, 0.25, 3, -1, 0.75, 1.25, -2, 0.5, 1, 2.5), z = c(2, 1, 4, 3, 5, 2, 1, 3, 2, 4, 6, 5)
)
formulas <- c(
  "1", "x", "0 + x", "x - 1", "a", "0 + a", "a - 1", "a + x", "a + b", "0 + a + b", "x + z", "x:z", "x * z", "a * x", "a:x", "a + a:x", "0 + a:x", "a * b", "a:b", "0 + a:b",
  "b + a:b", "a * b * c", "(a + b + c)^2", "a / x", "a / b", "a * b - a:b", "log(z) + x", "I(x^2) + x", "a + log(z):b", "x + z + x:z:a", "(x + a)^2 - x", "b * (x + z)", "sqrt(z) * b",
  "a:b + a:c", "x:a + x:b", "b + a %in% b", "I((x + z) * z) + I(x + z * z)", "scale(x) * a", "I(1 * (x > 1e-1)):z + z", "factor(z)", "relevel(factor_a, ref = 'q') * x",
  "factor(a, levels = c('r', 'p', 'q'))", "C(factor_a, contr.sum)", "C(factor_a, contr.helmert) * x", "C(factor_a, sum) * C(factor_b, helmert)",
  "poly(x, 3)", "poly(x, 2, raw = TRUE)", "poly(x, 2) * a", "poly(x, 2):poly(z, 2)", "bs(x)", "bs(x, df = 6)", "bs(x, df = 5, degree = 2)", "bs(x, degree = 1, knots = c(-1, 1))",
  "0 + bs(x, df = 5, intercept = TRUE)", "ns(x)", "ns(x, 2)", "ns(x, df = 4) * b", "ns(log(z), knots = c(0.5, 1))",
  "relevel(factor(z), ref = '3')", "relevel(factor(z + 1), ref = 3) + x", "C(factor(z), contr.poly)", "C(factor(a, levels = c('r', 'p', 'q')), poly) * x",
  "C(factor_a, contr.SAS)", "C(factor_a, contr.treatment(3, base = 2))", "factor(z, 6:1)", "factor(z > 2, levels = c(TRUE, FALSE))", "factor(x > 1) * a", "(x > 1) + z",
  "cut(x, 3)", "cut(z, c(0, 2, 4, Inf)) * x", "cut(z, seq(1, 7, by = 2), right = FALSE)", "cut(z, c(1, 2, 2.5, 6), include.lowest = TRUE)",
  "cut(x, quantile(x, 0:3 / 3), include.lowest = TRUE)", "C(cut(x, 4), contr.poly)", "as.numeric(cut(x, 3)) + as.numeric(factor_a)", "interaction(b, c)", "paste(c, b)",
  "ifelse(x > 1, x, 0)", "ifelse(x > 0, log(abs(x)), -z)", "ifelse(x > 1, 'up', ifelse(z < 3, 'down', 'level')) * z", "ifelse(z > 4, 'many', a)",
  "log(z, 2) + log(z + 1, base = 10)", "as.numeric(x > 1 | z < 2) + as.numeric(!(a == 'p') & !z > 4)", "as.numeric(a %in% c('p', 'r')) + as.numeric(z %in% 2:3)",
  "I(x %% 2) + I(x %/% 2)", "I(x - mean(x)) + I(z / sd(z)) + I(x^2 / max(z) - median(x))", "round(x) + round(x / 3, 1) + sign(x) + trunc(x)",
  "asin(sqrt(z / 7)) + acos(x / 4) + atan(x) + sinh(x) + cosh(x) + asinh(x) + atanh(x / 4) + qlogis(z / 7) + pnorm(x)",
  "scale(x, scale = FALSE)", "scale(x, center = FALSE)", "scale(x, center = 1, scale = 2) + scale(z, center = 2)", "ns(x, knots = quantile(x, c(0.3, 0.6)))"
)
other <- data.frame(a = c("q", "r", "p"), b = c("v", "u", "v"), c = c("k", "l", "k"), x = c(-3, 0.1, 4.5), z = c(0.5, 3.5, 9)) # beyond the ends, too
with_factors <- function(d) transform(d, factor_a = factor(a), factor_b = factor(b))
out <- lapply(formulas, function(f) {
  frame <- model.frame(as.formula(paste("~", f)), with_factors(d), drop.unused.levels = TRUE) # as lm, lmer and brm do
  m <- model.matrix(terms(frame), frame)
  if (grepl("(poly|[bn]s|scale)\\(", f)) { # what these make of other rows, too
    m <- rbind(m, suppressWarnings(model.matrix(terms(frame), model.frame(terms(frame), with_factors(other), xlev = .getXlevels(terms(frame), frame)))))
  }
  list(formula = gsub("factor_", "", f), names = as.list(colnames(m)), rows = lapply(seq_len(nrow(m)), function(i) as.list(unname(m[i, ]))))
})
jsonlite::write_json(list(r = R.version.string, data = as.list(d), other = as.list(other), matrices = out), "model-matrix.json", auto_unbox = TRUE, digits = 15)
