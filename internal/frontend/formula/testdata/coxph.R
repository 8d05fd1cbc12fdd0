# Writes coxph.json: simulated data with awkward hazards, and the estimates of survival::coxph for them.
library(survival)
set.seed(1)
n <- 200
x <- round(rnorm(n), 2)
g <- sample(c("a", "b", "c"), n, TRUE)
peak <- function(e) ifelse(e < 0.4, e / 0.01, 40 + (e - 0.4) / 1e-4) # inverts the cumulative hazard of an operation
observe <- function(time, end, ...) data.frame(time = signif(pmin(time, end), 4), died = as.integer(time <= end), ...)
exposure <- function(eta) rexp(length(eta)) / exp(eta)

# Splits each row at a time, from which on z is 1.
switching <- function(d, at) {
  later <- at < d$time
  rbind(
    data.frame(start = 0, time = pmin(at, d$time), died = d$died * !later, z = 0),
    data.frame(start = at, time = d$time, died = d$died, z = 1)[later, ]
  )
}

# sites are drey's names of the coefficients, in coxph's order.
case <- function(name, formula, d, sites = "x", drey = formula) {
  environment <- list2env(list(d = transform(d, w = if (is.null(d$w)) 1 else d$w)))
  fit <- eval(bquote(coxph(.(as.formula(formula)), d, weights = w, robust = FALSE)), environment)
  list(name = name, formula = drey, data = as.list(d), sites = I(sites), coef = I(unname(coef(fit))), se = I(unname(sqrt(diag(vcov(fit))))))
}

plain <- "Surv(time, died) ~ x"
late <- exposure(x)
age <- round(runif(n, 50, 80), 1)
pair <- rep(1:60, each = 2)
own <- exposure(0.8 * x)
ties <- observe(ceiling(2 * exposure(1.5 * x)), sample(2:4, n, TRUE), x)
cases <- list(
  case("early peak", plain, observe(ceiling(peak(exposure(x))), sample(1000:3650, n, TRUE), x)),
  case("late change", plain, observe(ifelse(late < 0.2, 500 * late, 100 + 5 * late), runif(n, 50, 200), x)),
  case("heavy ties", plain, ties),
  case("events at 0", plain, transform(ties, time = time - 1)),
  case("strong effect", plain, observe(exposure(3 * x[1:100]), Inf, x = x[1:100])),
  case("few events", plain, observe(exposure(0.5 * x), runif(n, 0, 0.12), x)),
  case("few rows", plain, observe(exposure(x[1:20]), 3, x = x[1:20])),
  case("delayed entry", "Surv(age, time, died) ~ x", observe(0.1 + 10 * log(exp(age / 10) + 2000 * exposure(x / 2)), age + 10, x, age)),
  case("switching", "Surv(start / 7, time / 7, died) ~ z", sites = "z",
       switching(observe(ceiling(peak(rexp(n))), sample(1000:9000, n, TRUE)), ifelse(1:n %% 2, sample(20:90, n, TRUE), Inf))),
  case("matched pairs", "Surv(time, died) ~ x + strata(pair)",
       observe(exposure(x[1:120] + rnorm(60)[pair])^(1 / 3), 1.3, x = x[1:120], pair)),
  case("slopes by stratum", "Surv(time, died) ~ x * strata(g)", sites = c("x", "x:g"),
       observe(ifelse(g == "a", peak(own), ifelse(g == "b", 1000 * own^0.3, 500 * own)), runif(n, 500, 2000), x, g)),
  case("two strata", "Surv(time, died) ~ x + strata(g) + strata(h)", transform(ties, g = g, h = 1:2)),
  case("weights and offset", "Surv(time, died) ~ x + offset(z)", transform(ties, w = sample(1:3, n, TRUE), z = round(rnorm(n, 20), 1)),
       drey = "Surv(time, died) | weights(w) ~ x + offset(z)"),
  case("no intercept", "Surv(time, died) ~ 0 + x", transform(ties, x = x + 2000))
)
writeLines(jsonlite::toJSON(cases, auto_unbox = TRUE, digits = 6), "coxph.json")
