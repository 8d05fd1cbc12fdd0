# Simulates data.csv. brms.R writes brms.csv from it: the folds, and brms's elpd_kfold of each row.
set.seed(58)
g <- rep(sprintf("g%02d", 1:20), each = 10)
x <- round(rnorm(200), 3)
z <- round(rnorm(200), 3)
y <- round(1 + 0.5 * x + 0.1 * z + rnorm(20, 0, 0.8)[factor(g)] + rnorm(200), 3)
write.csv(data.frame(y, x, z, g), "data.csv", row.names = FALSE, quote = FALSE)
