# A call that takes a second or more, but has few draws.
slow <- function(...) {
  model <- "parameters { vector[50] x; } model { x ~ student_t(9, 0, 1); }"
  drey::sample(model, chains = 2, draws = 100, thin = 2000, seed = 1, kernel = "nuts", ...)
}

# Sends this process the signal of Ctrl-C at the first progress line of the chains, and returns the condition.
interrupted_call <- function(expression) {
  sent <- FALSE
  interrupt <- function(m) {
    if (!sent && grepl("^(sampling|model-)", conditionMessage(m))) sent <<- tools::pskill(Sys.getpid(), tools::SIGINT)
    invokeRestart("muffleMessage")
  }
  tryCatch(withCallingHandlers(expression, message = interrupt), interrupt = identity)
}

# R ignores the signal if it was started as a background job.
handles_sigint <- function() {
  signal <- function() {
    tools::pskill(Sys.getpid(), tools::SIGINT)
    Sys.sleep(1)
    FALSE
  }
  tryCatch(signal(), interrupt = function(e) TRUE)
}

state_of <- function(dir) run_record(file.path(dir, "run"))$state

test_that("the same call resumes an interrupted run, here and on a cluster, with the same draws", {
  needs()
  skip_on_os("windows") # which has no SIGINT to send
  skip_without("handler for SIGINT", handles_sigint())
  whole <- quietly(slow())

  expect_s3_class(interrupted_call(slow()), "drey_interrupt")
  expect_identical(state_of(list.files(tempdir(), "^drey-", full.names = TRUE)), "interrupted")
  resumed <- observe(slow())
  expect_match(resumed$messages, "^Resuming")
  expect_identical(resumed$value, whole)
  expect_length(list.files(tempdir(), "^drey-"), 0)

  withr::local_envvar(DREY_HOME = withr::local_tempdir())
  withr::defer(processx::run(executable(), c("down", "--yes"), error_on_status = FALSE))
  processx::run(executable(), c("up", "local", "--workers", "1"))
  dir <- withr::local_tempdir()
  expect_s3_class(interrupted_call(slow(cluster = "local", dir = dir)), "drey_interrupt")
  expect_identical(query_drey("ls", "--cluster=local", "--json")$state, "stopped")
  resumed <- observe(slow(cluster = "local", dir = dir))
  expect_match(resumed$messages, "^Resuming")
  expect_identical(resumed$value, whole)
  expect_identical(query_drey("ls", "--cluster=local", "--json")$state, "done") # and there is no second run
})

test_that("a directory is used only by the call that made it", {
  needs()
  parent <- withr::local_tempdir(pattern = "a b ")
  dir <- file.path(parent, "coin")
  path <- file.path(parent, "coin.stan")
  writeLines("#include parts.stan", path)
  writeLines(coin, file.path(parent, "parts.stan"))
  fit <- function(data = tosses, ...) observe(drey::sample(path, data, dir = dir, draws = 20, ...))

  expect_error(fit(list(N = 1)), "y", class = "drey_error") # which leaves the directory free
  first <- fit()
  again <- fit()
  expect_match(again$messages, "^Reading the finished run")
  expect_identical(again[c("value", "warnings")], first[c("value", "warnings")])
  expect_error(fit(list(N = 1, y = 1)), "differs in its data:")
  expect_error(fit(seed = 2), "differs in its arguments:")
  writeLines(sub("bernoulli(p)", "bernoulli(1 - p)", coin, fixed = TRUE), file.path(parent, "parts.stan"))
  expect_error(fit(), "differs in its program:")
  expect_error(drey::sample(coin, tosses, dir = parent), "is not empty")
  expect_true(is_file(path))
})

test_that("require_convergence also fails a finished run that is read again", {
  dir <- tempfile()
  on.exit(unlink(dir, recursive = TRUE))
  for (attempt in 1:2) {
    expect_error(
      observe(drey::sample(coin, tosses, dir = dir, draws = 20, require_convergence = TRUE)), "did not converge"
    )
  }
})

# If this fails, the directories that users have kept are refused.
test_that("a stored request of format 1 still matches its call", {
  job <- list(command = "run", code = coin, data = tosses, init = 0.5, options = list(seed = 1, chains = 4))
  digests <- fingerprint(job, write_inputs(job, withr::local_tempdir()))
  expect_identical(stored_request(test_path("format-1"), digests)$format, 1L)
})
