# One case each of cmdstanr and brms. The directory of the argument has the folder here, and coin.stan.
work <- commandArgs(TRUE)[1]
suppressMessages(cmdstanr::set_cmdstan_path(file.path(work, "here")))

check <- function(client, draws, truth) {
  errors <- abs(mean(draws) - truth) / posterior::mcse_mean(draws)
  cat(sprintf("%s: mean %.4f, exact %.4f, %.1f standard errors apart\n", client, mean(draws), truth, errors))
  stopifnot(errors < 4, length(draws) == 4000)
}

model <- suppressMessages(cmdstanr::cmdstan_model(file.path(work, "coin.stan")))
coin <- model$sample(list(N = 10, y = rep(0:1, c(8, 2))), seed = 1, show_messages = FALSE)
check("cmdstanr", posterior::extract_variable_matrix(coin$draws(), "p"), 0.25)

# Under brms's flat prior, the posterior mean of the slope is the least-squares estimate.
fit <- brms::brm(dist ~ speed, cars, backend = "cmdstanr", seed = 1, silent = 2, refresh = 0)
check("brms", posterior::extract_variable_matrix(fit, "b_speed"), coef(lm(dist ~ speed, cars))[["speed"]])
