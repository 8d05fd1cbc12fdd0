# The calls of brm() that are tried. Each case is a list of its arguments.
suppressMessages({library(brms); library(cmdstanr)})
options(brms.backend = "cmdstanr")

# on returns what makes cases with some data.
on <- function(data) function(formula, family = gaussian(), ...) list(formula = formula, data = data, family = family, ...)

# everyday returns models of shops, such as people fit every day.
everyday <- function(n = 200) {
  set.seed(3)
  d <- data.frame(price = rnorm(n), age = runif(n, 0, 3), shop = gl(20, n / 20), kind = gl(4, 1, n), visits = rpois(n, 12) + 1L)
  eta <- 0.4 * d$price + rnorm(20, 0, 0.6)[d$shop]
  d$sales <- eta + sin(2 * d$age) + rnorm(n)
  d$bought <- rbinom(n, 1, plogis(eta))
  d$orders <- rnbinom(n, mu = exp(1 + eta), size = 4)
  d$clicks <- rbinom(n, d$visits, plogis(eta))
  d$stars <- as.integer(cut(eta + rlogis(n), c(-Inf, -1, 0, 1, Inf)))
  d$wait <- pmin(rweibull(n, 2, exp(eta)), 19)
  d$open <- as.integer(d$wait > 2)
  d$share <- plogis(eta + rnorm(n, 0, 0.5))
  case <- on(d)
  list(
    orders = case(orders ~ price + (1 | shop), negbinomial()),
    slopes = case(sales ~ price + (1 + price | shop)),
    stars = case(stars ~ price + (1 | shop), cumulative()),
    bought = case(bought ~ price * kind, bernoulli("probit")),
    clicks = case(clicks | trials(visits) ~ price + (1 | shop), binomial()),
    age = case(sales ~ s(age) + price),
    wait = case(wait | cens(open) ~ price, weibull()),
    share = case(share ~ price + (1 | shop), Beta()),
    spread = case(bf(sales ~ price, sigma ~ kind), student()),
    none_ordered = case(orders ~ price + offset(log(visits)), zero_inflated_negbinomial()),
    cubic = case(sales ~ 0 + Intercept + poly(age, 3)),
    more_stars = case(stars ~ price, cratio("cloglog")),
    wait_by_kind = case(wait ~ price + (1 | kind), Gamma("log")),
    by_stars = case(sales ~ mo(stars) * price),
    any_order = case(orders ~ price, hurdle_negbinomial()),
    kind = case(kind ~ price + age, categorical()),
    odd_shops = case(sales ~ price + (1 | gr(shop, dist = "student"))),
    best_days = case(bf(sales ~ price, quantile = 0.9), asym_laplace()),
    short_wait = case(wait | trunc(ub = 20) ~ price, lognormal()),
    shelves = case(sales ~ price + (1 | shop:kind))
  )
}

# features returns a model for each family and each kind of term.
features <- function(n = 120) {
  set.seed(1)
  d <- data.frame(x = rnorm(n), z = rnorm(n), g = gl(12, 10), h = gl(4, 1, n), t = rep(1:10, 12), w = runif(n, 0.5, 2), off = rnorm(n, 0, 0.1), sdx = runif(n, 0.1, 0.3), n = 10L)
  zeros <- function(x) x * (runif(n) > 0.3)
  d$y <- 1 + 0.5 * d$x + rnorm(12)[d$g] + rnorm(n)
  d$b <- rbinom(n, 1, 0.4)
  d$cnt <- rpois(n, exp(0.3 + 0.2 * d$x))
  d$nb <- rnbinom(n, mu = 3, size = 2)
  d$k <- rbinom(n, 10, 0.4)
  d$ord <- sample(5, n, TRUE)
  d$cat <- factor(sample(letters[1:3], n, TRUE))
  d$p <- rbeta(n, 2, 3)
  d$pos <- rlnorm(n)
  d$zib <- zeros(d$p)
  d$cens <- rbinom(n, 1, 0.2)
  d$inc <- sample(4, n, TRUE)
  d$zin <- zeros(d$cnt)
  d$hl <- zeros(d$pos)
  d$ym <- replace(d$y, c(3, 50), NA)
  d$xm <- replace(d$x, c(5, 9, 70), NA)
  d$y2 <- rnorm(n) + 0.3 * d$y
  d$ex <- runif(n, 1, 3)
  d$rt <- 0.3 + rgamma(n, 2, 3)
  d$ang <- Arg(exp(1i * rnorm(n, 2 * atan(0.3 + 0.5 * d$x), 0.4)))
  d$two <- rnorm(n, 6 * d$b + 0.5 * d$x)
  groups <- list(levels(d$g), levels(d$g))
  near <- list(W = matrix(as.numeric(abs(outer(1:12, 1:12, "-")) == 1), 12, dimnames = groups))
  alike <- list(V = matrix(0.2 + 0.8 * diag(12), 12, dimnames = groups))
  curve <- prior(normal(0, 1), nlpar = "a") + prior(normal(0, 1), nlpar = "b1")
  own_family <- custom_family("spread", dpars = c("mu", "width"), lb = c(NA, 0))
  own_density <- stanvar(scode = "real spread_lpdf(real y, real mu, real width) { return logistic_lpdf(y | mu, width); }", block = "functions")
  case <- on(d)
  list(
    gaussian = case(y ~ x + z), gaussian_re = case(y ~ x + (1 | g)), gaussian_slope = case(y ~ x + (x | g)), gaussian_nested = case(y ~ x + (1 | g / h)),
    gaussian_crossed = case(y ~ x + (1 | g) + (1 | h)), gaussian_uncor = case(y ~ x + (x || g)),

    bernoulli = case(b ~ x, bernoulli()), bernoulli_re = case(b ~ x + (1 | g), bernoulli()), binomial = case(k | trials(n) ~ x + (1 | g), binomial()),
    beta_binomial = case(k | trials(n) ~ x, beta_binomial()), poisson = case(cnt ~ x + (1 | g), poisson()), poisson_offset = case(cnt ~ x + offset(off), poisson()),
    negbinomial = case(nb ~ x, negbinomial()), negbinomial_rate = case(nb | rate(ex) ~ x, negbinomial()), geometric = case(cnt ~ x, geometric()),
    cumulative = case(ord ~ x + (1 | g), cumulative()), acat_cs = case(ord ~ cs(x), acat()), sratio = case(ord ~ x, sratio()), categorical = case(cat ~ x + (1 | g), categorical()),

    zi_poisson = case(zin ~ x, zero_inflated_poisson()), zi_poisson_zi = case(bf(zin ~ x, zi ~ z), zero_inflated_poisson()),
    zi_negbinomial = case(zin ~ x, zero_inflated_negbinomial()), zi_beta = case(zib ~ x, zero_inflated_beta()), hurdle_poisson = case(zin ~ x, hurdle_poisson()),
    hurdle_lognormal = case(hl ~ x, hurdle_lognormal()), hurdle_gamma = case(hl ~ x, hurdle_gamma()),

    beta = case(p ~ x, Beta()), two_normals = case(two ~ x, suppressMessages(mixture(gaussian, gaussian))), student = case(y ~ x + (1 | g), student()),
    skew_normal = case(y ~ x, skew_normal()), weibull_cens = case(pos | cens(cens) ~ x, weibull()), lognormal = case(pos ~ x + (1 | g), lognormal()),
    gamma = case(pos ~ x, Gamma("log")), exponential = case(pos ~ x, exponential()), inverse_gaussian = case(pos ~ x, inverse.gaussian()),
    exgaussian = case(rt ~ x, exgaussian()), shifted_lognormal = case(rt ~ x, shifted_lognormal()),
    circular = case(ang ~ x, von_mises(), prior = prior(normal(0, 1), class = "b")), # a flat prior leaves it improper
    asym_laplace = case(y ~ x, asym_laplace()), gev = case(pos ~ x, suppressWarnings(gen_extreme_value())), wiener = case(rt | dec(b) ~ x, wiener()),
    cox = case(pos | cens(cens) ~ x, cox()), quantile = case(bf(y ~ x, quantile = 0.9), asym_laplace()),

    multivariate = case(bf(mvbind(y, y2) ~ x + (1 | p | g)) + set_rescor(TRUE)), two_families = case(bf(y ~ x) + bf(cnt ~ x, family = poisson()) + set_rescor(FALSE)),
    s = case(y ~ s(x)), t2 = case(y ~ t2(x, z)), s_re = case(y ~ s(x) + (1 | g)), gp = case(y ~ gp(x)), gp_approx = case(y ~ gp(x, k = 10, c = 5 / 4)),
    ar = case(y ~ x + ar(t, g)), ar_cov = case(y ~ x + ar(t, g, cov = TRUE)), arma = case(y ~ x + arma(t, g)), cosy = case(y ~ x + cosy(t, g)), unstr = case(y ~ x + unstr(t, g)),
    mo = case(y ~ mo(inc)), me = case(y ~ me(x, sdx)), mi = case(bf(ym | mi() ~ mi(xm)) + bf(xm | mi() ~ z) + set_rescor(FALSE)),
    nl = case(bf(y ~ a * exp(b1 * x), a + b1 ~ 1, nl = TRUE), prior = curve), nl_re = case(bf(y ~ a - b1 * x, a ~ 1 + (1 | g), b1 ~ 1, nl = TRUE), prior = curve),
    distributional = case(bf(y ~ x, sigma ~ z + (1 | g))), weights = case(y | weights(w) ~ x), trunc = case(cnt | trunc(ub = 50) ~ x, poisson()),
    trunc_gauss = case(y | trunc(lb = -10) ~ x), se = case(y | se(sdx) ~ 1 + (1 | g)),
    horseshoe = case(y ~ x + z, prior = prior(horseshoe(1), class = "b")), r2d2 = case(y ~ x + z, prior = prior(R2D2(), class = "b")),
    car = case(y ~ x + car(W, gr = g), data2 = near), car_icar = case(y ~ x + car(W, gr = g, type = "icar"), data2 = near),
    gr_cov = case(y ~ x + (1 | gr(g, cov = V)), data2 = alike), gr_student = case(y ~ x + (1 | gr(g, dist = "student"))), mm = case(y ~ x + (1 | mm(g, h))),
    sample_prior = case(y ~ x + (1 | g), sample_prior = "yes"), threading = case(y ~ x + (1 | g), threads = threading(2)),
    custom = case(y ~ x, own_family, stanvars = own_density)
  )
}

# What brms calls for that custom family.
log_lik_spread <- function(i, prep) dlogis(prep$data$Y[i], get_dpar(prep, "mu", i), get_dpar(prep, "width", i), log = TRUE)
posterior_predict_spread <- function(i, prep, ...) rlogis(prep$ndraws, get_dpar(prep, "mu", i), get_dpar(prep, "width", i))
posterior_epred_spread <- function(prep) get_dpar(prep, "mu")

# chosen returns the cases that the variable CASES names by a regular expression: all without it.
chosen <- function() {
  all <- c(everyday(), features())
  all[grepl(Sys.getenv("CASES"), names(all))]
}

quietly <- function(x) {
  capture.output(x <- suppressWarnings(suppressMessages(x)))
  x
}

# fitted_by returns brm() of a case.
fitted_by <- function(case, ...) quietly(do.call(brm, c(case, seed = 1, cores = 2, refresh = 0, silent = 2, list(...))))

# means returns those of the parameters that summary() shows, with their Monte Carlo errors. The attribute all names every variable.
means <- function(fit) {
  shown <- grep("^(r|z|s|zs|zgp|rcar|Xme|Ymi|err|prior|lprior|lp)(_|\\[|$)", variables(fit), value = TRUE, invert = TRUE)
  shown <- setdiff(shown, "R2D2_tau2") # its variance is infinite, so its mean has no standard error. R2D2_R2 determines it
  out <- as.data.frame(posterior::summarise_draws(as_draws_array(fit, variable = shown), "mean", "mcse_mean", "rhat"))
  structure(out[is.finite(out$mcse_mean), ], all = variables(fit)) # not constants
}
