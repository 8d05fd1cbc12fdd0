# Seconds from brm() to its result for ten formulas: with the folder of the first argument, and with the real CmdStan, that of the variable CMDSTAN, whose
# compiled models are kept in the directory of the second. Further arguments are numbers of rows.
source("cases.R")
folders <- c(drey = commandArgs(TRUE)[1], real = Sys.getenv("CMDSTAN"))
kept <- c(drey = file.path(tempdir(), "models"), real = commandArgs(TRUE)[2])

use <- function(which) {
  quietly(set_cmdstan_path(folders[[which]]))
  dir.create(kept[[which]], showWarnings = FALSE, recursive = TRUE)
  options(cmdstanr_write_stan_file_dir = kept[[which]])
}
seconds <- function(which, case) {
  use(which)
  system.time(fitted_by(case))[["elapsed"]]
}

# compiling returns the processor's seconds that CmdStan has taken to compile a case. They are kept with the model.
compiling <- function(case, name) {
  use("real")
  if (!file.exists(note <- file.path(kept[["real"]], paste0(name, ".rds")))) {
    saveRDS(sum(system.time(fitted_by(case, chains = 1, iter = 2))[c("user.child", "sys.child")]), note)
  }
  readRDS(note)
}
speed_up <- function(ratios) sprintf("%.3g× [%.2g, %.2g]", exp(mean(log(ratios))), min(ratios), max(ratios))

# Priors follow the data's scale, and stand in the program. With those of the small data it is one program for all sizes.
small <- everyday()[1:10]
sized <- function(rows) Map(function(case, x) c(case, list(prior = quietly(default_prior(x$formula, x$data, x$family)))), everyday(rows)[1:10], small)
compiled <- mapply(compiling, sized(200), names(small))
for (i in 1:2) seconds("drey", on(small$orders$data)(sales ~ 1)) # R loads its packages
manual <- c("| rows | speed-up, first fit | speed-up, CmdStan precompiled |", "|---|---|---|")
for (rows in as.integer(commandArgs(TRUE)[-(1:2)])) {
  unlink(kept[["drey"]], recursive = TRUE)
  took <- data.frame(t(sapply(sized(rows), function(case) c(drey_first = seconds("drey", case), drey = seconds("drey", case), cmdstan = seconds("real", case)))), compiled)
  print(round(took, 1))
  first <- speed_up((took$cmdstan + compiled) / took$drey_first)
  manual <- c(manual, sprintf("| %d | %s | %s |", rows, first, speed_up(took$cmdstan / took$drey)))
}
cat("", "<!-- table: brms -->", manual, "<!-- end of table -->\n", sep = "\n") # for bench/cmd/record
