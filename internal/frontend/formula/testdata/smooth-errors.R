# Writes smooth-errors.json: simulated curves over awkward covariates, and the root mean square error with which mgcv's
# smooth of the same name recovers each at the rows, by REML. Run it with Rscript; it needs the packages mgcv and jsonlite.
library(mgcv)
set.seed(1)
n <- 300
ages <- function(strays) c(runif(n - length(strays), 18, 45), strays)
hump <- function(d) ifelse(d$x >= 18 & d$x <= 45, sin(d$x / 3) - (d$x - 27)^2 / 60, -2)
surface <- function(d) ifelse(d$x <= 45, sin(d$x / 6) * (1 + d$z), 0)
case <- function(name, x, curve, formula = "y ~ s(x)") {
  d <- data.frame(x = signif(x, 9), z = round(runif(n), 2), g = factor(rep(c("a", "b"), length.out = n)))
  truth <- round(curve(d), 3)
  d$y <- round(truth + rnorm(n, 0, 0.3), 2)
  fit <- gam(as.formula(formula), data = d, method = "REML")
  list(name = name, formula = formula, data = as.list(d[all.vars(as.formula(formula))]), truth = truth, error = signif(sqrt(mean((fitted(fit) - truth)^2)), 4))
}
cases <- list(
  case("uniform", round(ages(NULL), 2), hump),
  case("normal", round(rnorm(n, 550, 20), 1), function(d) sin((d$x - 550) / 10)),
  case("one outlier", round(ages(450), 2), hump),
  case("missing-value codes", round(ages(c(-999, 9999)), 2), hump),
  case("ten outliers", round(ages(runif(10, 100, 450)), 2), hump),
  case("lognormal, curved near 0", round(rlnorm(n, 10, 1.5)), function(d) sin(1.5 * log(d$x))),
  case("exponential, curved in the tail", signif(rexp(n, 1e6), 3), function(d) sin(14 * d$x / max(d$x))),
  case("clusters of timestamps", round(1.7e9 + 3600 * rnorm(n, sample(c(0, 200, 230), n, TRUE))), function(d) sin((d$x - 1.7e9) / 2400)),
  case("counts", rnbinom(n, mu = 4, size = 1), function(d) sin(2 * sqrt(d$x))),
  case("mostly zeros", round(rexp(n, 0.1) * rbinom(n, 1, 0.3), 1), function(d) sin(d$x / 5)),
  case("one outlier, by a factor", round(ages(450), 2), function(d) hump(d) * ifelse(d$g == "a", 1, -0.7), "y ~ g + s(x, by = g)"),
  case("one outlier, by a number", round(ages(450), 2), function(d) hump(d) * d$z, "y ~ s(x, by = z)"),
  case("one outlier, s of two", round(ages(450), 2), surface, "y ~ s(x, z)"),
  case("one outlier, t2", round(ages(450), 2), surface, "y ~ t2(x, z)"),
  case("one outlier, te", round(ages(450), 2), surface, "y ~ te(x, z)"),
  case("missing-value codes, te", round(ages(c(-999, 9999)), 2), function(d) surface(d) * (d$x > 0), "y ~ te(x, z)"),
  case("missing-value codes, cr", round(ages(c(-999, 9999)), 2), hump, 'y ~ s(x, bs = "cr")')
)
jsonlite::write_json(list(mgcv = format(packageVersion("mgcv")), cases = cases), "smooth-errors.json", auto_unbox = TRUE, digits = NA)
