# brm(): brms writes the Stan program and its data, drey samples it, and brms names the draws.

brm <- function(formula, data, ..., cluster = NULL, dir = NULL) {
  if (!requireNamespace("brms", quietly = TRUE)) fail('drey::brm() needs brms: install.packages("brms")')
  arguments <- sort_arguments(c(
    if (!missing(formula)) list(formula = formula), if (!missing(data)) list(data = data), list(...)
  ))
  arguments$settings$cluster <- cluster
  data_name <- name_of(substitute(data))
  fit_brms_model(arguments, dir, function() {
    fit <- arguments$call[["fit"]]
    if (brms::is.brmsfit(fit)) {
      return(reused_model(fit, arguments))
    }
    # The backend decides where brms looks for the sampler's settings. That of cmdstanr would need CmdStan.
    x <- brms::do_call(brms::brm, c(arguments$model, list(backend = "rstan", empty = TRUE)))
    attr(x$data, "data_name") <- data_name
    x
  })
}

# Returns how summary() names the data.
name_of <- function(expression) substr(deparse(expression, nlines = 1), 1, 50)

# As in brms, a model that is given as `fit` replaces the arguments that describe one.
reused_model <- function(fit, arguments) {
  report_ignored(setdiff(names(arguments$model), c("algorithm", "silent")), arguments, "with fit")
  x <- brms::restructure(fit)
  x[c("fit", "file")] <- list(NULL)
  x$criteria <- list()
  x$backend <- "rstan"
  algorithm <- arguments$model[["algorithm"]] %||% getOption("brms.algorithm", "sampling")
  x$algorithm <- match.arg(algorithm, c("sampling", names(guides), "fixed_param"))
  x
}

report_ignored <- function(names, arguments, where = "in drey") {
  if (length(names) > 0 && !is_silent(arguments)) message("Without effect ", where, ": ", toString(names))
}

is_silent <- function(arguments) isTRUE(arguments$call[["silent"]] >= 2)

# Returns the brmsfit for sorted arguments. empty_model returns it without draws; it isn't called if `file` has the fit.
fit_brms_model <- function(arguments, dir, empty_model) {
  call <- arguments$call
  file <- fit_path(call[["file"]])
  refit <- call[["file_refit"]] %||% getOption("brms.file_refit", "never")
  refit <- match.arg(refit, c("never", "always", "on_change"))
  saved <- if (refit != "always") read_fit(file)
  if (!is.null(saved) && refit == "never") {
    return(saved)
  }
  x <- as_dreyfit(empty_model(), arguments$settings)
  if (check_flag(call[["empty"]] %||% FALSE, "empty")) {
    return(x)
  }
  data <- brms::standata(x)
  if (!is.null(saved) && !brms::brmsfit_needs_refit(saved, data, x$model, x$data, x$algorithm, is_silent(arguments))) {
    return(saved)
  }
  x <- with_draws(x, data, arguments, dir)
  if (!is.null(file)) {
    x$file <- file
    saveRDS(x, file, compress = call[["file_compress"]] %||% TRUE)
  }
  raise_diagnostics(x$drey$diagnostics)
  x
}

# readRDS() loads the namespace that an object refers to, so the methods of the class are found in a new session too.
as_dreyfit <- function(x, settings) {
  x$drey <- list(settings = without(settings, c("seed", "notify", "page")), namespace = topenv())
  class(x) <- c("dreyfit", "brmsfit")
  x
}

with_draws <- function(x, data, arguments, dir) {
  call <- arguments$call
  if (isTRUE(arguments$settings[["chains"]] == 0)) {
    x$fit <- new_stanfit(x$model)
    return(x)
  }
  rename <- check_flag(call[["rename"]] %||% TRUE, "rename")
  job <- job_of_settings(arguments$settings, x$algorithm)
  report_ignored(c(arguments$ignored, job$ignored), arguments)
  cores <- call[["cores"]] %||% getOption("mc.cores")
  result <- run_job(c(job, list(
    code = as.character(x$model), data = data, dir = dir,
    cores = if (!is.null(cores)) core_limit(check_count(cores, "cores") * (x$threads$threads %||% 1)),
    progress = !is_silent(arguments) && !isTRUE(call[["refresh"]] == 0),
    prepare = function() {
      loadNamespace("rstan") # which defines the class of the draws, and takes seconds to load
      # brms exports no function for the variables that save_pars leaves out.
      utils::getFromNamespace("exclude_pars", "brms")(x)
    }
  )))
  x$fit <- stanfit <- stanfit_of_run(result, x$model)
  if (rename) x <- brms::rename_pars(x)
  x$drey$plan <- result$summary$plan$summary
  x$drey$diagnostics <- with_brms_names(result$diagnostics, stanfit, x$fit)
  x
}

# Rewrites Stan's names of elements in the diagnostics, b[2], as brms's, b_age. brms keeps no table of them, so the
# elements are recognised by their draws.
with_brms_names <- function(diagnostics, before, after) {
  lapply(diagnostics, function(diagnostic) {
    found <- gregexpr("\\b\\w+\\[[0-9,]+\\]", diagnostic$text, perl = TRUE)
    regmatches(diagnostic$text, found) <- lapply(regmatches(diagnostic$text, found), vapply, function(name) {
      draws <- before@sim$samples[[1]][[name]]
      same <- names(Filter(function(other) identical(other, draws), after@sim$samples[[1]]))
      if (length(same) == 1) same else name
    }, "")
    diagnostic
  })
}

fit_path <- function(file) {
  if (is.null(file)) {
    return(NULL)
  }
  if (!is_string(file)) fail("file must be a path")
  if (!dir.exists(dirname(file))) fail("file: there is no directory ", dirname(file))
  if (grepl("\\.rds$", file, ignore.case = TRUE)) file else paste0(file, ".rds")
}

# As in brms, a file that can't be read is replaced.
read_fit <- function(file) {
  x <- if (!is.null(file) && is_file(file)) tryCatch(readRDS(file), error = function(e) NULL)
  if (is.null(x)) {
    return(NULL)
  }
  if (!brms::is.brmsfit(x)) fail("file: ", file, " does not hold a brmsfit")
  x$file <- file
  x
}
