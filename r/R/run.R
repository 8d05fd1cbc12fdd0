# Makes or resumes one drey run, here or on a cluster.
#
# A job is a list of: command ("run" or "fit"), program (a path, or NULL with code), code, data, init, options (flags),
# cluster, dir, cores, progress, and optionally prepare. That is a function for work that R can do while drey samples,
# and returns the names of the variables not to read. Also optional are edit_init, a function that changes the chains'
# initial values, and other_arguments, the names that a misspelled option may have meant.

# Returns the run's draws (see read_draws), the variables excluded from them, its summary, settings and problems.
run_job <- function(job) {
  check_job(job)
  inputs <- absolute(tempfile("drey-inputs-"))
  create_dir(inputs)
  on.exit(unlink(inputs, recursive = TRUE))
  job$files <- write_inputs(job, inputs)
  job$fingerprint <- fingerprint(job, job$files)
  temporary <- is.null(job$dir)
  job$dir <- if (temporary) session_dir(job$fingerprint) else absolute(job$dir)
  job$run <- file.path(job$dir, "run")
  job$display <- new_display(job$progress)
  on.exit(job$display$close(), add = TRUE)

  result <- tryCatch(complete_job(job), interrupt = identity, drey_error = identity)
  if (inherits(result, "interrupt")) interrupted(job, temporary)
  failed <- inherits(result, "error")
  # A run that has finished but could not be read, as with a full disk, stays for the next call.
  if (temporary && !(failed && is_complete(run_record(job$run)))) unlink(job$dir, recursive = TRUE)
  if (failed) {
    result$message <- gsub(paste0("\\Q", inputs, "\\E[/\\\\]"), "", result$message, perl = TRUE)
    stop(result)
  }
  result
}

check_dir <- function(dir) {
  if (!is.null(dir) && (!is_string(dir) || !nzchar(dir) || is_url(dir))) {
    fail("dir must be the path of a local directory")
  }
}

check_job <- function(job) {
  check_dir(job$dir)
  if (!is.null(job$cluster) && !(is_string(job$cluster) && nzchar(job$cluster))) {
    fail('cluster must be the name of a drey cluster, or its URL, such as "nats://HOST:4222"')
  }
  if (!identical(job$options[["chains"]], "auto")) check_count(job$options[["chains"]], 'chains, unless it is "auto",')
  if (!all_named(job$options)) fail("the arguments in ... must be named")
  names <- names(job$options)
  if (anyDuplicated(names)) fail(names[[anyDuplicated(names)]], " is given twice")
  if (any(names %in% reserved_flags | make.names(names) != names)) check_options(job)
}

start_command <- function(job) if (is.null(job$cluster)) job$command else c("submit", setdiff(job$command, "run"))

write_inputs <- function(job, dir) {
  data <- job$data
  if (is_string(data)) {
    if (!is_file(data)) fail("data: there is no file ", data)
    data <- absolute(data)
  } else if (!is.null(data)) {
    data <- stan_variables(data, "data")
    data <- if (length(data) > 0) write_json(data, file.path(dir, "data.json"))
  }
  list(
    program = job$program %||% write_text(job$code, file.path(dir, "model.stan")),
    data = data,
    init = init_flag(job$init, job$options[["chains"]], dir, job$edit_init %||% identity)
  )
}

complete_job <- function(job) {
  stored <- stored_request(job$dir, job$fingerprint)
  job$prepare <- once(job$prepare %||% function() NULL)
  outcome <- if (is.null(job$cluster)) run_here(job) else run_on_cluster(job, stored$cluster_run)
  job$display$close()
  summary <- jsonlite::parse_json(outcome$output)
  for (text in summary$all_clear) job$display$note(text)
  scratch <- tempfile("drey-quantities-")
  on.exit(unlink(scratch, recursive = TRUE))
  generated <- if (is.null(job$options[["save"]])) generate_quantities(job$run, scratch)
  excluded <- c(unlist(strsplit(as.character(job$options[["exclude"]]), ",")), job$prepare())
  list(
    draws = read_draws(job$run, generated$dir, excluded),
    excluded = excluded,
    summary = summary,
    settings = run_record(job$run)$settings,
    problems = problems_of(summary, c(outcome$notes, generated$notes))
  )
}

# Returns a function that calls f the first time, and then repeats its result.
once <- function(f) {
  force(f)
  (function(result) function() result)(f()) # an argument is evaluated when it is first used
}

run_record <- function(run) if (is_file(file.path(run, "run.json"))) jsonlite::read_json(file.path(run, "run.json"))

# Calls the command that starts a run. If that is refused, the directory stays free for a corrected call.
start_run <- function(job, flags = NULL, ...) {
  unlink(job$run, recursive = TRUE) # what an interrupt left before anything was stored
  store_request(job$dir, job$fingerprint)
  options <- c(job$options, job$files[c("data", "init")])
  # As in rstan and cmdstanr, set.seed() makes a call without a seed reproducible.
  options$seed <- options[["seed"]] %||% sample.int(.Machine$integer.max, 1)
  withCallingHandlers(
    call_drey(c(start_command(job), as_flags(options), flags, "--", job$files$program), ...),
    drey_error = function(e) {
      if (is.null(run_record(job$run))) unlink(c(job$run, request_path(job$dir)), recursive = TRUE)
      if (inherits(e, "drey_input_error")) check_options(job)
    }
  )
}

run_here <- function(job) {
  flags <- c("--json", "--progress=json")
  show <- function(event) {
    show_event(job$display, event)
    if (isTRUE(event$event %in% c("begin", "stage", "progress"))) job$prepare()
  }
  record <- run_record(job$run)
  if (is.null(record)) {
    return(start_run(job, c(flags, paste0("--out=", job$run)), show, cores = job$cores))
  }
  job$display$note(paste(if (is_complete(record)) "Reading the finished run in" else "Resuming the run in", job$dir))
  resumed <- call_drey(
    c("resume", flags, as_flags(only(job$options, "max_time")), "--", job$run), show,
    cores = job$cores
  )
  required <- as_flags(only(job$options, "require_convergence")) # drey resume lacks that flag
  if (length(required) > 0) call_drey(c("summary", "--json", required, "--", job$run), cores = job$cores)
  resumed
}

is_complete <- function(record) identical(record$state, "done") && is.null(record$stopped_after)

cluster_flags <- function(job) as_flags(list(cluster = job$cluster, certs = job$options[["certs"]]))

run_on_cluster <- function(job, id) {
  there <- function(command, flags = NULL, ..., to = NULL) {
    call_drey(c(command, flags, cluster_flags(job), "--", id, to), ...)
  }
  notes <- NULL
  if (is_complete(run_record(job$run))) {
    job$display$note(paste("Reading the finished run in", job$dir))
  } else {
    if (is.null(id)) {
      submitted <- start_run(job, cluster_flags(job))
      id <- trimws(submitted$output)
      notes <- submitted$notes
      store_request(job$dir, job$fingerprint, id)
      job$display$note(paste("Submitted run", id))
      for (note in notes) show_event(job$display, note)
    } else {
      job$display$note(paste("Resuming run", id))
      there("resume", c("--quiet", as_flags(only(job$options, "max_time"))))
    }
    job$prepare()
    there("watch", "--json", watcher(job$display), events = "stdout")
    unlink(job$run, recursive = TRUE)
    there("pull", to = job$run)
  }
  list(output = call_drey(c("summary", "--json", "--", job$run))$output, notes = notes)
}

# Returns a function that shows the lines of drey watch. A notice says why a run is waiting.
watcher <- function(display) {
  last <- ""
  function(status) {
    notice <- status$notice %||% ""
    if (nzchar(notice) && notice != last) display$note(notice)
    last <<- notice
    display$progress(status$text, status$share %||% 0)
  }
}

# Stops the run on its cluster, and passes the interrupt on with a text that says how to resume.
interrupted <- function(job, temporary) {
  job$display$close()
  id <- if (!is.null(job$cluster)) stored_request(job$dir, job$fingerprint)$cluster_run
  if (!is.null(id)) {
    tryCatch(call_drey(c("stop", cluster_flags(job), "--", id)), drey_error = function(e) {
      message("Run ", id, " was not stopped: ", conditionMessage(e))
    })
  }
  text <- paste0("drey was interrupted. To resume, repeat the call", if (temporary) " in this R session", ".")
  stop(structure(list(message = text, call = NULL), class = c("drey_interrupt", "interrupt", "condition")))
}
