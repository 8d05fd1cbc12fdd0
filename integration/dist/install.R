# Installs the R package and the executable from the release in the directory of the argument, and fits a model.
source("epilepsy.R")
release <- commandArgs(TRUE)[1]
dir.create(installed <- file.path(Sys.getenv("HOME"), "library"))
.libPaths(c(installed, .libPaths()))
install.packages(Sys.glob(file.path(release, "drey_*.tar.gz")), installed, repos = NULL, type = "source", quiet = TRUE)
stopifnot(dir.exists(file.path(installed, "drey")))
executable <- drey::install_drey(release)
stopifnot(file.exists(file.path(dirname(executable), "THIRD_PARTY_NOTICES.txt")))

want <- read.csv(file.path("testdata", "epilepsy.csv"), comment.char = "#")
got <- epilepsy_summary(drey::brm, refresh = 0)
stopifnot(identical(got$variable, want$variable))
for (statistic in c("mean", "sd")) {
  mcse <- paste0("mcse_", statistic)
  z <- (got[[statistic]] - want[[statistic]]) / sqrt(got[[mcse]]^2 + want[[mcse]]^2)
  cat(sprintf("epilepsy: the posterior %s of %d variables is within %.1f MCSE of CmdStan's\n", statistic, length(z), max(abs(z))))
  # A correct sampler exceeds 4.5 in one of 130 comparisons with probability 0.001. The second bound is an ESS of 100,
  # without which a poor run would pass by its large errors.
  stopifnot(abs(z) < 4.5, got[[mcse]] < want$sd / 10)
}
