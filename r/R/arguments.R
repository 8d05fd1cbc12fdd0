# Sorts the arguments of brms::brm(), and translates those for Stan's samplers into drey's options.

# The arguments of brms::brm() by their fate. Those that are not listed here describe the model, and go to brms.
sampler_arguments <- c("chains", "iter", "warmup", "thin", "init", "inits", "control", "seed")
call_arguments <- c("fit", "cores", "file", "file_compress", "file_refit", "empty", "rename")
ignored_arguments <- c("backend", "future", "opencl", "stan_model_args")

# Arguments that brms passes on to rstan or cmdstanr, and that have no effect here.
ignored_stan_arguments <- c("open_progress", "save_warmup", "show_exceptions", "show_messages", "verbose")

# The entries of `control` that drey has an option for, and those that only tune Stan's own warmup.
control_options <- c(adapt_delta = "target_accept", max_treedepth = "max_tree_depth", metric = "metric")
ignored_controls <- c(
  "stepsize", "step_size", "stepsize_jitter", "adapt_gamma", "adapt_kappa", "adapt_t0", "adapt_engaged",
  "adapt_init_buffer", "adapt_term_buffer", "adapt_window", "init_buffer", "term_buffer", "window"
)
stan_metrics <- c(unit_e = "unit", diag_e = "diag-draws", dense_e = "dense")

guides <- c(meanfield = "normal", fullrank = "multivariate", pathfinder = "pathfinder", laplace = "laplace")

# Names the arguments as a call of brms::brm() would, by position and by abbreviation, and sorts them into those of the
# `model`, those of this `call` only, the sampler's `settings`, which update() keeps, and the names of the `ignored`.
sort_arguments <- function(arguments) {
  positions <- stats::setNames(as.list(seq_along(arguments)), names(arguments))
  matched <- unlist(as.list(match.call(brms::brm, as.call(c(quote(brm), positions))))[-1])
  arguments <- stats::setNames(arguments[matched], names(matched))

  ignored <- only(arguments, c(ignored_arguments, ignored_stan_arguments))
  model <- setdiff(names(formals(brms::brm)), c(sampler_arguments, call_arguments, ignored_arguments))
  call <- only(arguments, c(call_arguments, "silent", "refresh"))
  settings <- without(arguments, c(model, names(call), names(ignored)))
  names(settings)[names(settings) == "inits"] <- "init"
  # cmdstanr takes these beside `control` too.
  direct <- c("adapt_delta", "max_treedepth", "metric")
  control <- translate_control(c(settings[["control"]], only(settings, direct)))
  list(
    model = only(arguments, model),
    call = call,
    settings = c(without(settings, c("control", direct)), control$options),
    ignored = c(names(Filter(function(x) length(x) > 0 && !isFALSE(x), ignored)), control$ignored)
  )
}

translate_control <- function(control) {
  if (!all_named(control)) fail("control must be a named list")
  for (name in setdiff(names(control), c(names(control_options), ignored_controls))) {
    fail("control has the unknown entry ", name, ": drey uses ", paste(names(control_options), collapse = ", "))
  }
  if (!all(as.logical(control[["adapt_engaged"]]))) {
    fail('adapt_engaged = FALSE is not supported: for no adaptation, give step_size and metric = "unit" as arguments')
  }
  options <- only(control, names(control_options))
  names(options) <- unname(control_options[names(options)])
  if (isTRUE(options$metric %in% names(stan_metrics))) options$metric <- stan_metrics[[options$metric]]
  list(options = options, ignored = sprintf("control$%s", intersect(names(control), ignored_controls)))
}

# Returns the parts of a job that come from the settings, and the names of the settings that are `ignored`.
job_of_settings <- function(settings, algorithm) {
  if (algorithm == "fixed_param") {
    fail('algorithm = "fixed_param" is not supported: for draws from the prior, use sample_prior = "only"')
  }
  for (name in intersect(names(settings), c("save", "exclude", "pars", "include"))) {
    fail(name, " is not supported: choose the variables to keep with save_pars")
  }
  if (isTRUE(is.na(settings[["seed"]]))) settings$seed <- NULL
  settings <- Filter(Negate(is.null), settings)
  init <- init_of_settings(settings)
  job <- if (algorithm == "sampling") sampling_job(settings) else variational_job(settings, algorithm)
  job$options <- without(job$options, c("iter", "init", "init_r", "cluster"))
  c(job, list(init = init, cluster = settings[["cluster"]]))
}

init_of_settings <- function(settings) {
  init <- settings[["init"]] %||% "random"
  if (identical(init, "random")) {
    return(settings[["init_r"]])
  }
  if (!is.null(settings[["init_r"]])) fail('init_r applies only to init = "random"')
  # rstan takes the name of a function. Some of drey's strategies, such as "median", are names of functions too.
  if (is_string(init)) get0(init, globalenv(), mode = "function", inherits = FALSE, ifnotfound = init) else init
}

# brms counts warmup and thinned iterations in iter, whereas drey's draws are those that are kept. A warmup that only
# follows from iter is an upper limit. Beside draws, which warnings advise, iter sets only that limit.
sampling_job <- function(settings) {
  options <- settings
  options$chains <- settings[["chains"]] %||% 4
  iter <- settings[["iter"]] %||% getOption("brms.iter")
  needs_draws <- is.null(settings[["draws"]]) && (!is.null(iter) || !identical(options$chains, "auto"))
  if (needs_draws || !is.null(settings[["iter"]])) {
    iter <- check_count(iter %||% 2000, "iter")
    warmup <- check_count(settings[["warmup"]] %||% floor(iter / 2), "warmup", 0)
    if (needs_draws && warmup >= iter) fail("iter (", iter, ") includes warmup (", warmup, "), and must be larger")
    if (needs_draws) options$draws <- ceiling((iter - warmup) / check_count(settings[["thin"]] %||% 1, "thin"))
    # 1,000 is drey's own limit. The warmup of lockstep, which chains = "auto" usually chooses, has no length to set.
    lockstep <- identical(options$chains, "auto") || identical(settings[["kernel"]], "lockstep")
    if (is.null(settings[["warmup"]]) && warmup != 1000 && !lockstep) {
      options <- utils::modifyList(list(warmup = warmup, whole_warmup = FALSE), options)
    }
  }
  list(command = "run", options = options)
}

variational_job <- function(settings, algorithm) {
  options <- list(guide = guides[[algorithm]], chains = 1, draws = 1000)
  if (algorithm == "pathfinder") names(settings)[names(settings) == "chains"] <- "paths"
  ignored <- intersect(names(settings), c("chains", "iter", "warmup", "thin", control_options))
  list(command = "fit", options = utils::modifyList(options, without(settings, ignored)), ignored = ignored)
}
