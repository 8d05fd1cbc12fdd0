# Writes brms.json: brms's log likelihood at given parameter values. Run it with Rscript; it needs the packages brms and
# jsonlite, and compiles no Stan program.
suppressMessages(library(brms))
set.seed(2)
n <- 24
d <- data.frame(
  x = round(rnorm(n, 1), 2), z = round(runif(n, -2, 2), 2), y = round(rnorm(n, 2), 2), w = round(rnorm(n), 2),
  day = 1:n, g = sample(rep(c("a", "b", "c", "d"), c(9, 7, 7, 1))), rating = sample(rep(1:4, 6)),
  entry = round(runif(n), 2), exit = round(1 + rexp(n), 2), event = rbinom(n, 1, 0.6), trials = sample(3:30, n)
)
d <- transform(d, wins = rbinom(n, trials, 0.4))
d$share <- d$wins / d$trials

# brms reads its draws from these parts of rstan's class.
setClass("stanfit", representation(sim = "list"))
dimnames.stanfit <- function(x) list(parameters = x@sim$fnames_oi)

# log_likelihood evaluates a model at one draw, which it repeats because brms drops the dimensions of a single one.
log_likelihood <- function(formula, draw) {
  fit <- brm(formula, d, empty = TRUE)
  fit$fit <- new("stanfit", sim = list(
    samples = list(lapply(draw, rep, 2)), fnames_oi = names(draw), chains = 1, iter = 2, thin = 1, n_save = 2, warmup = 0, warmup2 = 0
  ))
  sum(log_lik(fit)[1, ])
}
case <- function(formula, sites, at, brms, draw) {
  list(formula = formula, sites = as.list(sites), at = lapply(at, as.list), log_likelihood = log_likelihood(brms, draw))
}
indexed <- function(format, values, index = seq_along(values)) setNames(values, sprintf(format, index))

groups <- sort(unique(d$g))
r <- matrix(round(rnorm(8, 0, 0.4), 2), 4)
cuts <- c(-0.6, 0.3, 0.1)
specific <- c(0.5, -0.2, 0.9)
ar <- c(0.5, -0.3)
ma <- c(0.4, 0.2, -0.1) # drey samples these in hundredths
line <- list(Intercept = 0.7, x = -0.4)
b <- c(b_Intercept = 0.7, b_x = -0.4)
flat <- "; prior b ~ normal(0, 1)" # with which drey's Intercept is not centred either

ordinal <- function(family, link) {
  case(
    sprintf("rating ~ x + cs(z); family %s(%s); prior threshold ~ normal(0, 1)", family, link), "rating",
    list(x = -0.4, z = specific, threshold = cuts + 0.4 * mean(d$x)), bf(rating ~ x + cs(z), family = brmsfamily(family, link)),
    c(b_x = -0.4, indexed("b_Intercept[%d]", cuts), indexed("bcs_z[%d]", specific), disc = 1)
  )
}
cases <- list(
  ordinal("sratio", "cloglog"), ordinal("cratio", "probit"), ordinal("acat", "logit"),
  case(
    paste0("y ~ 0 + Intercept + x + ma(day, q = 3)", flat), "y", c(line, list(ma = 100 * ma, sigma = 1.3)),
    bf(y ~ 0 + Intercept + x + ma(day, q = 3)), c(b, indexed("ma[%d]", ma), sigma = 1.3)
  ),
  case(
    paste0("y ~ 0 + Intercept + x + arma(day, g, p = 2, q = 3)", flat), "y", c(line, list(ar = ar, ma = 100 * ma, sigma = 1.3)),
    bf(y ~ 0 + Intercept + x + arma(day, g, p = 2, q = 3)), c(b, indexed("ar[%d]", ar), indexed("ma[%d]", ma), sigma = 1.3)
  ),
  case(
    "bf(y ~ 0 + (0 + x | p | g), sigma ~ 0 + (1 | p | g)); centred", "y", list(sd_g = c(1, 2), cor_g = 0.3, r_g = c(t(r))),
    bf(y ~ 0 + (0 + x | p | g), sigma ~ 0 + (1 | p | g)),
    c(indexed("r_g[%s,x]", r[, 1], groups), indexed("r_g__sigma[%s,Intercept]", r[, 2], groups))
  ),
  case(
    "bf(y ~ 0 + x) + bf(w ~ 0 + z) + set_rescor(TRUE)", c("y", "w"), list(y_x = 0.8, w_z = -0.3, y_sigma = 1.3, w_sigma = 0.7, cor_y_w = 0.45),
    bf(y ~ 0 + x) + bf(w ~ 0 + z) + set_rescor(TRUE), c(b_y_x = 0.8, b_w_z = -0.3, sigma_y = 1.3, sigma_w = 0.7, rescor__y__w = 0.45)
  ),
  case(
    paste0("Surv(entry, exit, event) ~ 0 + Intercept + x; family weibull", flat), "exit", c(line, shape = 1.4),
    bf(exit | cens(1 - event) + trunc(lb = entry) ~ x, family = weibull()), c(b, shape = 1.4)
  ),
  case(
    paste0("share | weights(trials) ~ 0 + Intercept + x; family binomial", flat), "round(share * trials)", line,
    bf(wins | trials(trials) ~ x, family = binomial()), b
  )
)
jsonlite::write_json(list(brms = format(packageVersion("brms")), data = as.list(d), cases = cases), "brms.json", auto_unbox = TRUE, digits = 15)
