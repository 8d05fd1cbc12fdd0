# Writes testdata/epilepsy.csv with the real CmdStan. Run it in this directory, with the R of ../clients/setup.sh.
source("epilepsy.R")
reference <- epilepsy_summary(brms::brm, backend = "cmdstanr", chains = 4, warmup = 1000, iter = 6000, refresh = 0)
reference[-1] <- lapply(reference[-1], function(column) signif(as.numeric(column), 5))
writeLines(c(
  sprintf("# CmdStan %s and brms %s, 4 chains of 5,000 draws: ../reference.R", cmdstanr::cmdstan_version(), packageVersion("brms")),
  capture.output(write.csv(reference, row.names = FALSE))
), file.path("testdata", "epilepsy.csv"))
