# brms's epilepsy model, and the summary in which drey is compared with CmdStan.
epilepsy_summary <- function(brm, ...) {
  fit <- brm(count ~ zAge + zBase * Trt + (1 | patient), data = brms::epilepsy, family = poisson(), seed = 1, ...)
  stopifnot(brms::is.brmsfit(fit))
  draws <- posterior::as_draws_array(fit, variable = "^(b|sd|r)_", regex = TRUE)
  as.data.frame(posterior::summarise_draws(draws, "mean", "mcse_mean", "sd", "mcse_sd"))
}
