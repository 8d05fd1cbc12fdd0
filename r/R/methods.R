# The methods in which a fit of drey differs from other brmsfit objects. kfold(), reloo() and brm_multiple() refit with
# update().

# The names of these methods and their arguments are those of the generics.
# nolint start: object_name_linter.

update.dreyfit <- function(object, formula., newdata = NULL, recompile = NULL, ..., dir = NULL) {
  if (!all_named(list(...))) fail("the arguments in ... must be named")
  arguments <- sort_arguments(list(...))
  if (!is.null(arguments$call[["fit"]])) fail("update() takes the model as object, not as fit")
  arguments$settings <- updated_settings(object, arguments)
  changes <- c(if (!missing(formula.)) list(formula. = formula.), list(newdata = newdata), arguments$model)
  data_name <- if (is.null(newdata)) attr(object$data, "data_name") else name_of(substitute(newdata))
  fit_brms_model(arguments, dir, function() {
    object$fit <- object$fit %||% new_stanfit(object$model)
    class(object) <- "brmsfit"
    # With recompile, brms calls its brm() with the updated model, and with empty that returns before it compiles.
    x <- brms::do_call(stats::update, c(list(object), changes, list(recompile = TRUE, empty = TRUE)))
    attr(x$data, "data_name") <- data_name
    x
  })
}

# Many of drey's diagnostics leave no trace in the draws, so a fit that was saved or cached repeats them here.
summary.dreyfit <- function(object, ...) {
  raise_diagnostics(Filter(function(diagnostic) diagnostic$kind != "note", object$drey$diagnostics))
  NextMethod()
}

loo_moment_match.dreyfit <- function(x, ...) {
  fail("moment matching needs a model that rstan has compiled: use loo(fit, reloo = TRUE) or kfold(fit) instead")
}

bridge_sampler.dreyfit <- function(samples, ...) {
  fail("bridge sampling needs a model that rstan has compiled: fit it with brms::brm(), or compare models with loo()")
}

# nolint end

# Returns the settings of a fit with those of an update. As in brms, a new iter resets warmup, and another algorithm
# resets everything.
updated_settings <- function(object, arguments) {
  old <- object$drey$settings
  new <- arguments$settings
  algorithm <- arguments$model[["algorithm"]] %||% object$algorithm
  if (!isTRUE(startsWith(object$algorithm, algorithm))) old <- only(old, "cluster")
  if (isTRUE(old[["chains"]] == 0)) old$chains <- NULL
  replaced <- list(iter = c("warmup", "draws"), draws = "iter", init = "init_r", init_r = "init")
  c(without(old, c(names(new), unlist(only(replaced, names(new))))), new)
}
