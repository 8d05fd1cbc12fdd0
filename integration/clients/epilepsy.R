# Fits brms's epilepsy model with drey::brm() and with the real CmdStan, that of the variable CMDSTAN, and compares the two fits as a whole.
# CmdStan's compiled model is kept in the directory of the argument.
dir.create(kept <- commandArgs(TRUE)[1], showWarnings = FALSE, recursive = TRUE)
options(cmdstanr_write_stan_file_dir = kept)
epilepsy <- brms::epilepsy
formula <- count ~ zAge + zBase * Trt + (1 | patient)
own <- drey::brm(formula, epilepsy, poisson(), iter = 5000, warmup = 1000, seed = 1, silent = 2)
theirs <- brms::brm(formula, epilepsy, poisson(), iter = 5000, warmup = 1000, seed = 1, silent = 2, refresh = 0, backend = "cmdstanr")

structure_of <- function(fit) {
  list(
    fit[c("data", "prior", "model", "ranef", "save_pars", "algorithm")], brms::variables(fit), dimnames(brms::ranef(fit)$patient),
    lapply(fit$fit@sim$dims_oi, as.integer), fit$fit@sim[c("pars_oi", "fnames_oi", "iter", "warmup", "thin", "chains", "n_save", "warmup2")],
    lapply(summary(fit)[c("fixed", "spec_pars")], dimnames), sort(levels(brms::nuts_params(fit)$Parameter))
  )
}
stopifnot(all.equal(structure_of(own), structure_of(theirs)))

moments <- lapply(list(own, theirs), posterior::summarise_draws, "mean", "mcse_mean", "sd", "mcse_sd")
for (moment in c("mean", "sd")) {
  column <- function(name) sapply(moments, function(x) as.numeric(x[[name]]))
  errors <- abs(column(moment) %*% c(1, -1)) / sqrt(rowSums(column(paste0("mcse_", moment))^2))
  cat(sprintf("epilepsy: the %ss of %d variables are at most %.1f standard errors from CmdStan's\n", moment, length(errors), max(errors)))
  stopifnot(errors < 4) # which one of 136 normal errors exceeds with a probability below 1 %
}
