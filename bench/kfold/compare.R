# Times 10-fold cross-validation from the call to the table, in brms with a compiled CmdStan model and in drey.
# Both have the same model, priors, folds, number of draws and cores. From the repository's root:
#
#   Rscript bench/kfold/compare.R DREY [EXPECTED.csv]
#
# With EXPECTED.csv it also writes the folds and brms's pointwise estimates, for brms.csv in the folder below.
suppressPackageStartupMessages(library(brms))
args <- commandArgs(trailingOnly = TRUE)
folder <- "internal/analysis/loo/testdata/kfold"
cores <- parallel::detectCores()
rows <- read.csv(file.path(folder, "data.csv"))
set.seed(1)
folds <- data.frame(row_fold = sample(rep(1:10, 20)), group_fold = rep(1:4, 5)[factor(rows$g)])
fold_file <- tempfile(fileext = ".csv")
write.csv(folds, fold_file, row.names = FALSE)

priors <- c(prior(normal(0, 5), class = Intercept), prior(normal(0, 2), class = b),
            prior(exponential(1), class = sd), prior(exponential(1), class = sigma))
fit <- brm(y ~ x + z + (1 | g), rows, prior = priors, backend = "cmdstanr", seed = 1, refresh = 0, cores = cores)
brms_time <- system.time(print(by_row <- kfold(fit, folds = folds$row_fold, recompile = FALSE, cores = cores)))

run <- tempfile()
drey <- function(...) stopifnot(system2(args[1], c(...)) == 0)
drey("run", file.path(folder, "model.formula"), "--data", file.path(folder, "data.csv"), "--seed 1 --quiet --out", run)
drey_time <- system.time(drey("kfold", run, "--by row_fold --data", fold_file))

seconds <- function(t) c(wall = t[["elapsed"]], cpu = sum(t[c("user.self", "sys.self", "user.child", "sys.child")]))
print(round(rbind(brms = seconds(brms_time), drey = seconds(drey_time), ratio = seconds(brms_time) / seconds(drey_time)), 2))

if (length(args) > 1) {
  by_group <- kfold(fit, folds = folds$group_fold, recompile = FALSE, cores = cores)
  folds$row_elpd <- round(by_row$pointwise[, "elpd_kfold"], 4)
  folds$group_elpd <- round(by_group$pointwise[, "elpd_kfold"], 4)
  write.csv(folds, args[2], row.names = FALSE, quote = FALSE)
}
