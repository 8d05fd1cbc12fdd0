# brm() of all cases, and what people do with a fit. The first argument is a CmdStan folder, or "package" for drey::brm(). Where the directory of
# the second argument has the means and the variables that reference.R has kept, they are compared.
source("cases.R")
route <- commandArgs(TRUE)[1]
if (route == "package") brm <- drey::brm else invisible(quietly(set_cmdstan_path(route)))
kept <- commandArgs(TRUE)[2]

uses <- list(
  summary = function(fit) stopifnot(nrow(summary(fit)$fixed) > 0),
  add_criterion = function(fit) stopifnot(is.finite(loo(add_criterion(fit, "loo", ndraws = 100, newdata = complete(fit)))$estimates[1])),
  pp_check = function(fit) stopifnot(inherits(pp_check(fit, ndraws = 2, resp = if (length(fit$formula$responses) > 1) fit$formula$responses[1]), "ggplot")),
  fitted = function(fit) stopifnot(NROW(fitted(fit, ndraws = 20)) == nobs(fit)),
  predict = function(fit) stopifnot(NROW(predict(fit, ndraws = 20)) == nobs(fit)),
  update = function(fit) stopifnot(ndraws(update(fit, chains = 1, iter = 60, refresh = 0, silent = 2)) == 30)
)
complete <- function(fit) if (anyNA(fit$data)) na.omit(fit$data)
# What brms can't do with a fit, whoever has sampled it.
refused <- "not (yet )?(implemented|possible|supported)|Cannot (compute|sample)|RWiener"

# apart returns how many standard errors the means of a fit are from those of CmdStan at most, and of which parameter.
apart <- function(own, theirs) {
  both <- merge(own, theirs, by = "variable")
  stopifnot(nrow(both) == nrow(own))
  sort(setNames(abs(both$mean.x - both$mean.y) / sqrt(both$mcse_mean.x^2 + both$mcse_mean.y^2), both$variable), TRUE)[1]
}

# try_case prints a line of a case, and returns whether all is right.
try_case <- function(case, name) {
  seconds <- system.time(fit <- fitted_by(case))[["elapsed"]]
  own <- means(fit)
  said <- sprintf("%-17s %5.1f s, R-hat %.2f", name, seconds, max(own$rhat))
  right <- TRUE
  if (file.exists(reference <- file.path(kept, paste0(name, ".rds")))) {
    theirs <- readRDS(reference)
    off <- apart(own, theirs)
    said <- c(said, sprintf("CmdStan's %.2f; %.1f standard errors apart (%s)", max(theirs$rhat), off, names(off)))
    same <- identical(attr(own, "all"), attr(theirs, "all"))
    said <- c(said, if (!same) "other variables")
    right <- off < 4 && same && max(own$rhat, theirs$rhat) < 1.1 # without convergence, standard errors mean nothing
  }
  for (use in names(uses)) {
    problem <- tryCatch(quietly(uses[[use]](fit)), error = conditionMessage)
    said <- c(said, if (!is.null(problem)) paste0(use, ": ", problem))
    right <- right && (is.null(problem) || grepl(refused, problem))
  }
  cat(paste(said, collapse = ", "), if (!right) "WRONG", "\n")
  right
}

cases <- chosen()
right <- mapply(function(case, name) tryCatch(try_case(case, name), error = function(e) !is.null(cat(name, conditionMessage(e), "WRONG\n"))), cases, names(cases))

orders <- everyday()$orders
fit <- fitted_by(orders)
fewer <- quietly(update(fit, . ~ . - price, refresh = 0, silent = 2))
stopifnot(
  quietly(loo(fit)$estimates["elpd_loo", 1] > loo(fewer)$estimates["elpd_loo", 1]),
  abs(mean(fitted(fit, ndraws = 200)[, 1]) / mean(orders$data$orders) - 1) < 0.1, abs(mean(predict(fit, ndraws = 200)[, 1]) / mean(orders$data$orders) - 1) < 0.1
)
for (algorithm in c("meanfield", "fullrank", "pathfinder", "laplace")) {
  quick <- fitted_by(on(orders$data)(sales ~ price), algorithm = algorithm)
  stopifnot(abs(fixef(quick)["price", 1] - coef(lm(sales ~ price, orders$data))[["price"]]) < 0.03)
}
cat(if (route == "package") "drey::brm():" else "brms:", sum(right), "of", length(right), "formulas are right\n")
quit(status = !all(right))
