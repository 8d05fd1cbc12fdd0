# Writes survfit.json: simulated data with an early peak in the hazard of one stratum, ties in the other and delayed entry
# in both, and what survfit gives for their coxph fit.
library(survival)
set.seed(1)
n <- 300
d <- data.frame(x = round(rnorm(n), 2), arm = rbinom(n, 1, 0.5), site = 0:1)
e <- rexp(n) / exp(0.7 * d$x - 0.5 * d$arm)
time <- ifelse(d$site == 0, ceiling(ifelse(e < 0.4, e / 0.01, 40 + (e - 0.4) / 5e-4)), 100 * ceiling(5 * e))
end <- sample(500:1500, n, TRUE)
d <- transform(d, start = ifelse(1:n %% 3, 0, 10), time = pmin(time, end), died = as.integer(time <= end))
d <- subset(d, start < time)
fit <- coxph(Surv(start, time, died) ~ x + arm + strata(site), d)

times <- c(20, 100, 450, 1000)
at <- function(rows) summary(survfit(fit, rows), times = times, rmean = max(times))
# A row's survival probabilities, followed by its restricted mean.
summaries <- function(s) rbind(matrix(s$surv, length(times)), unname(s$table[, "rmean"]))
new <- data.frame(x = c(-1, 0.5, 1), arm = c(0, 1, 0), site = c(0, 0, 1))
averaged <- function(value) rowMeans(summaries(at(transform(d[c("x", "site")], arm = value))))
out <- list(
  data = as.list(d), times = times, new = as.list(new), rows = t(summaries(at(new))),
  se = t(matrix(at(new)$std.err, length(times))), averaged = rbind(averaged(0), averaged(1))
)
writeLines(jsonlite::toJSON(out, digits = 5), "survfit.json")
