# Writes brms.csv: the folds, and brms's elpd_kfold of each row. Run it from the repository's root.
suppressPackageStartupMessages(library(brms))
folder <- "internal/analysis/loo/testdata/kfold"
cores <- parallel::detectCores()
rows <- read.csv(file.path(folder, "data.csv"))
set.seed(1)
folds <- data.frame(row_fold = sample(rep(1:10, 20)), group_fold = rep(1:4, 5)[factor(rows$g)])

priors <- c(prior(normal(0, 5), class = Intercept), prior(normal(0, 2), class = b),
            prior(exponential(1), class = sd), prior(exponential(1), class = sigma))
fit <- brm(y ~ x + z + (1 | g), rows, prior = priors, backend = "cmdstanr", seed = 1, refresh = 0, cores = cores)
by_row <- kfold(fit, folds = folds$row_fold, recompile = FALSE, cores = cores)
by_group <- kfold(fit, folds = folds$group_fold, recompile = FALSE, cores = cores)
folds$row_elpd <- round(by_row$pointwise[, "elpd_kfold"], 4)
folds$group_elpd <- round(by_group$pointwise[, "elpd_kfold"], 4)
write.csv(folds, file.path(folder, "brms.csv"), row.names = FALSE, quote = FALSE)
