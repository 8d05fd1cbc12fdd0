# Rscript gls.R: simulates a trial with dropout and gaps (trial.csv), and fits it with nlme::gls (gls.csv).
library(nlme)
set.seed(1)
patients <- 120
correlations <- 0.3 + 0.7 * 0.6^abs(outer(1:4, 1:4, "-"))
d <- expand.grid(visit = paste0("V", 1:4), patient = sprintf("p%03d", 1:patients))
time <- as.integer(d$visit)
d$arm <- c("A", "B")[1 + as.integer(d$patient) %% 2]
residuals <- matrix(rnorm(patients * 4), patients) %*% chol(correlations)
d$y <- round(10 - (d$arm == "B") * time + as.vector(t(residuals)) * c(2, 3, 4.5, 6)[time], 2)
stays <- ave(c(0, head(d$y, -1)) < 13 | time == 1, d$patient, FUN = cumprod) == 1 # a high value ends a patient's visits
d <- d[stays & runif(nrow(d)) > 0.08, ]
write.csv(d[sample(nrow(d)), ], "trial.csv", row.names = FALSE, quote = FALSE)
fit <- gls(y ~ arm * visit, d, correlation = corSymm(form = ~ as.integer(visit) | patient), weights = varIdent(form = ~ 1 | visit))
write.csv(signif(summary(fit)$tTable[, 1:2], 6), "gls.csv", quote = FALSE)
