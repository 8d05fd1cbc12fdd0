flags_of <- function(..., algorithm = "sampling") {
  as_flags(job_of_settings(sort_arguments(list(...))$settings, algorithm)$options)
}

test_that("iter, warmup and thin count as in brms", {
  needs("brms")
  expect_setequal(flags_of(), c("--chains=4", "--draws=1000"))
  expect_setequal(flags_of(iter = 2000, seed = NA), flags_of())
  expect_setequal(flags_of(iter = 501), c("--chains=4", "--draws=251", "--warmup=250", "--whole-warmup=false"))
  expect_setequal(flags_of(iter = 1e6, warmup = 10, thin = 7, chain = 2, seed = 3), c(
    "--chains=2", "--draws=142856", "--warmup=10", "--thin=7", "--seed=3"
  ))
  expect_setequal(flags_of(warmup = 500), c("--chains=4", "--draws=1500", "--warmup=500"))
  expect_identical(flags_of(chains = "auto"), "--chains=auto")
  expect_setequal(flags_of(chains = "auto", iter = 600), c("--chains=auto", "--draws=300"))
  expect_setequal(withr::with_options(list(brms.iter = 501), flags_of()), flags_of(iter = 501))
  expect_error(flags_of(iter = 100, warmup = 100), "includes warmup")
  expect_setequal(flags_of(iter = 100, draws = 300), c(
    "--chains=4", "--draws=300", "--warmup=50", "--whole-warmup=false"
  ))
  expect_error(flags_of(thin = 0), "thin must be")
})

test_that("control is translated, reported as ignored, or refused", {
  needs("brms")
  expect_setequal(
    setdiff(flags_of(control = list(adapt_delta = 0.99, max_treedepth = 12, metric = "dense_e")), flags_of()),
    c("--target-accept=0.99", "--max-tree-depth=12", "--metric=dense")
  )
  sorted <- sort_arguments(list(control = list(stepsize = 0.1), backend = "cmdstanr", future = FALSE))
  expect_identical(sorted$ignored, c("backend", "control$stepsize"))
  expect_error(flags_of(control = list(adapt_detla = 0.9)), "unknown entry adapt_detla")
  expect_error(flags_of(control = list(adapt_engaged = FALSE)), "not supported")
  expect_error(flags_of(exclude = "sigma"), "save_pars")
  expect_error(flags_of(algorithm = "fixed_param"), "not supported")
  expect_setequal(flags_of(chains = 3, algorithm = "pathfinder"), c(
    "--guide=pathfinder", "--chains=1", "--draws=1000", "--paths=3"
  ))
  expect_identical(job_of_settings(list(iter = 10), "meanfield")$ignored, "iter")
})

test_that("an update keeps the settings that it doesn't replace", {
  fit <- list(algorithm = "sampling", drey = list(settings = list(iter = 90, warmup = 80, thin = 2, cluster = "c")))
  updated <- function(..., model = list()) updated_settings(fit, list(settings = list(...), model = model))
  expect_mapequal(updated(iter = 10), list(iter = 10, thin = 2, cluster = "c"))
  expect_mapequal(updated(cluster = NULL), list(iter = 90, warmup = 80, thin = 2, cluster = NULL))
  expect_mapequal(updated(model = list(algorithm = "laplace")), list(cluster = "c"))
})

test_that("init takes the forms of rstan and cmdstanr", {
  dir <- withr::local_tempdir()
  expect_null(init_flag("random", 2, dir))
  expect_identical(c(init_flag(0, 2, dir), init_flag("0", 2, dir), init_flag(0.1, 2, dir)), c(
    "feasible", "feasible", "uniform:0.1"
  ))
  expect_identical(readLines(init_flag(function(chain_id) list(a = chain_id), 2, dir)), '[{"a":1},{"a":2}]')
  expect_identical(readLines(init_flag(list(list(a = 1:2), list()), 2, dir)), '[{"a":[1,2]},{}]')
  expect_identical(init_of_settings(list(init_r = 0.5)), 0.5)
  expect_identical(init_of_settings(list(init = "median")), "median")
  expect_error(init_flag(list(list(a = 1)), 2, dir), "1 lists of values, for 2 chains")
  expect_error(init_flag(list(a = 1, b = 2), 2, dir), "init must be")
  expect_error(init_flag(-1, 2, dir), "init must be")
  expect_error(init_flag(function() list(), "auto", dir), "cannot be a function")
})
