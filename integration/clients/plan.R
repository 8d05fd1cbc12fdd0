# brms with the folder of the first argument, set up as docs/start/from-stan-and-brms.md says. The settings that people use for slow
# models must leave the transport map on, the console must show the plan, and cmdstanr must accept the files.
suppressMessages(library(brms))
suppressMessages(cmdstanr::set_cmdstan_path(commandArgs(TRUE)[1]))
options(brms.backend = "cmdstanr")

set.seed(1)
d <- data.frame(x = rnorm(3000), g = gl(300, 10))
d$y <- rpois(3000, exp(0.5 + 0.3 * d$x + rnorm(300, 0, 0.7)[d$g]))

# fit_with returns a fit, the plans that its chains have printed, and the warnings of brms and cmdstanr.
fit_with <- function(...) {
  warnings <- character()
  note <- function(condition) warnings <<- c(warnings, if (inherits(condition, "warning") || grepl("Warning", condition)) conditionMessage(condition))
  console <- capture.output(fit <- suppressMessages(withCallingHandlers(
    brm(y ~ x + (1 | g), data = d, family = poisson(), seed = 1, cores = 2, ...),
    message = note, warning = note
  )))
  list(fit = fit, plans = grep("^Chain [1-4] plan: ", console, value = TRUE), warnings = warnings)
}

tuned <- fit_with(control = list(adapt_delta = 0.99, max_treedepth = 12), init = 0)
writeLines(c(tuned$plans, tuned$warnings))
sampler <- nuts_params(tuned$fit)
mean_of <- function(name) mean(sampler$Value[sampler$Parameter == name])
stopifnot(
  length(tuned$plans) == 4, grepl("plan: split.*transport map.*without effect: max_tree_depth", tuned$plans), length(tuned$warnings) == 0,
  ndraws(tuned$fit) == 4000, mean_of("n_leapfrog__") < 15, mean_of("accept_stat__") > 0.97, max(rhat(tuned$fit), na.rm = TRUE) < 1.01
)

# A fixed step size is in the model's coordinates, so it rules the map out.
fixed <- fit_with(control = list(adapt_engaged = FALSE, step_size = 0.01), chains = 1, iter = 40)
writeLines(fixed$plans)
stopifnot(length(fixed$plans) == 1, grepl("plan: nuts.*step size", fixed$plans))

# What cmdstanr reads from the files of a run with a map.
model <- cmdstanr::cmdstan_model(cmdstanr::write_stan_file(stancode(tuned$fit)))
fit <- model$sample(unclass(standata(tuned$fit)), seed = 1, chains = 2, parallel_chains = 2, thin = 3, save_warmup = TRUE, show_messages = FALSE)
checks <- fit$diagnostic_summary()
stopifnot(
  any(grepl("^plan: split", capture.output(fit$output(1)))), dim(fit$draws(inc_warmup = TRUE))[1:2] == c(668, 2),
  lengths(fit$inv_metric(matrix = FALSE)) == 303, unlist(fit$inv_metric(matrix = FALSE)) > 0, fit$metadata()$step_size_adaptation > 0,
  checks$num_divergent == 0, checks$num_max_treedepth == 0, checks$ebfmi > 0.3,
  abs(mean(fit$draws("b")) - fixef(tuned$fit)["x", "Estimate"]) < 0.3 * fixef(tuned$fit)["x", "Est.Error"]
)
cat(sprintf("brms: tuning keeps the transport map, with %.1f gradients per draw\n", mean_of("n_leapfrog__")))
