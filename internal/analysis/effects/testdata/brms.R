# Fits multilevel.csv with brms, and writes its R², hypotheses and expected values to brms.csv.
# The data are simulated: y = 1 + 0.5 x + 0.1 z + normal(0, 0.8) for each group + normal(0, 1).
# Usage, in this directory: Rscript brms.R [FIT.rds], where the file has the fit below from an earlier call.
suppressPackageStartupMessages(library(brms))
saved <- commandArgs(trailingOnly = TRUE)
priors <- c(prior(normal(0, 5), class = Intercept), prior(normal(0, 2), class = b),
            prior(exponential(1), class = sd), prior(exponential(1), class = sigma))
fit <- if (length(saved)) readRDS(saved) else
  brm(y ~ x + z + (1 | g), read.csv("multilevel.csv"), prior = priors, backend = "cmdstanr", seed = 1, refresh = 0)

row <- function(label, draws, probability = NA) {
  x <- matrix(draws, ncol = 4)
  data.frame(label, mean = mean(x), sd = sd(x), low = quantile(x, 0.05), high = quantile(x, 0.95), probability,
             ess = min(posterior::ess_bulk(x), posterior::ess_tail(x)))
}
ask <- function(text, label = text) {
  h <- hypothesis(fit, text, class = NULL)
  row(label, h$samples[[1]], if (grepl("[<>]", label)) h$hypothesis$Post.Prob else NA)
}
out <- rbind(
  row("R2 conditional", bayes_R2(fit, summary = FALSE)),
  row("R2 marginal", bayes_R2(fit, re_formula = NA, summary = FALSE)),
  ask("sd_g__Intercept^2 / (sd_g__Intercept^2 + sigma^2) = 0", "ICC g"),
  ask("b_z > 0"), ask("exp(b_x) / exp(b_z) > 1.5"), ask("sd_g__Intercept < sigma", "sd_g < sigma"),
  row("expected", posterior_epred(fit)[, 1]),
  row("population", posterior_epred(fit, re_formula = NA)[, 1]))
out[-1] <- signif(out[-1], 5)
write.csv(out, "brms.csv", row.names = FALSE, quote = FALSE)
