# A request is what a call asks for. It is stored beside its run, so that the same call resumes the run and no other
# call is given its draws.

request_format <- 1

# Options that don't change the draws, and may differ when a run is resumed.
transient_options <- c("certs", "max_time", "notify", "page")

# Returns a digest for each input of a job.
fingerprint <- function(job, files) {
  options <- without(Filter(Negate(is.null), job$options), transient_options)
  options <- options[order(as.character(names(options)), method = "radix")]
  # The values of a function may be random.
  init <- if (is.function(job$init)) deparse(job$init) else with_contents(files$init)
  arguments <- c(job$command, !is.null(job$cluster), as_flags(lapply(options, with_contents)), init)
  list(
    program = text_digest(program_digests(files$program)),
    data = text_digest(with_contents(files$data)),
    arguments = text_digest(arguments)
  )
}

text_digest <- function(text) digest::digest(enc2utf8(paste(text, collapse = "\n")), "sha256", serialize = FALSE)

# Replaces the path of a file with the digest of its contents.
with_contents <- function(x) if (is_string(x) && is_file(x)) digest::digest(file = x, algo = "sha256") else x

# Returns the digests of a Stan program and of the files that it includes.
program_digests <- function(path) {
  paths <- path
  done <- 0
  while (done < length(paths)) {
    done <- done + 1
    lines <- grep("#include", readLines(paths[[done]], warn = FALSE), fixed = TRUE, value = TRUE, useBytes = TRUE)
    names <- trimws(gsub(".*#include|//.*|[<>\"']", "", lines))
    candidates <- c(file.path(dirname(path), names), file.path(dirname(paths[[done]]), names), names)
    paths <- union(paths, absolute(as.character(Filter(is_file, candidates))))
  }
  vapply(paths, with_contents, "", USE.NAMES = FALSE)
}

# Returns the directory of a call without `dir`. Forked workers share the temporary directory, hence the process ID.
session_dir <- function(fingerprint) {
  file.path(absolute(tempdir()), paste0("drey-", Sys.getpid(), "-", substr(text_digest(unlist(fingerprint)), 1, 16)))
}

request_path <- function(dir) file.path(dir, "request.json")

# Returns the request that a directory holds, after checking that it is this one; or NULL if the directory is unused.
stored_request <- function(dir, fingerprint) {
  remedy <- ": choose another dir, or delete it"
  if (!is_file(request_path(dir))) {
    if (length(list.files(dir)) > 0) fail(dir, " is not empty, and has no run of this package", remedy)
    return(NULL)
  }
  stored <- tryCatch(jsonlite::read_json(request_path(dir)), error = function(e) NULL)
  if (!is.list(stored) || !is_number(stored$format)) fail(request_path(dir), " is damaged", remedy)
  if (stored$format > request_format) fail(dir, " was written by a newer version of this package: upgrade it")
  same <- vapply(names(fingerprint), function(input) identical(stored[[input]], fingerprint[[input]]), TRUE)
  if (!all(same)) {
    fail(dir, " has a run that differs in its ", paste(names(fingerprint)[!same], collapse = " and "), remedy)
  }
  stored
}

store_request <- function(dir, fingerprint, cluster_run = NULL) {
  create_dir(dir)
  write_json(c(list(format = request_format), fingerprint, cluster_run = cluster_run), request_path(dir))
}
