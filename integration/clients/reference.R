# The real CmdStan, that of the variable CMDSTAN, samples the cases, and their means are kept in the directory of the argument.
# A program alone takes a minute to compile, nearly all of it for templates that others have too. So many are compiled as one.
source("cases.R")
kept <- commandArgs(TRUE)[1]
cases <- chosen()
cases <- cases[!file.exists(file.path(kept, paste0(names(cases), ".rds")))]
dir.create(kept, showWarnings = FALSE, recursive = TRUE)

run <- function(program, ...) {
  said <- suppressWarnings(system2(program, c(...), stdout = TRUE, stderr = TRUE))
  if (!is.null(attr(said, "status"))) stop(program, ":\n", paste(tail(said, 20), collapse = "\n"))
}

# together returns a model of CmdStan that is any of some programs: that of the variable PROGRAM.
together <- function(programs, dir) {
  at <- function(...) file.path(dir, paste0(...))
  for (name in names(programs)) {
    writeLines(programs[[name]], at(name, ".stan"))
    run(file.path(cmdstan_path(), "bin", "stanc"), paste0("--name=of_", name), at(name, ".stan"))
    code <- readLines(at(name, ".hpp"), warn = FALSE)
    writeLines(head(code, grep("^using stan_model", code) - 1), at(name, ".hpp"))
  }
  writeLines("", at("all.stan"))
  writeLines(c(
    sprintf('#include "%s.hpp"', names(programs)),
    "stan::model::model_base& new_model(stan::io::var_context& data, unsigned int seed, std::ostream* messages) {",
    '  std::string name = std::getenv("PROGRAM");',
    sprintf('  if (name == "%1$s") return *new of_%1$s_namespace::of_%1$s(data, seed, messages);', names(programs)),
    "  throw std::invalid_argument(name);", "}",
    "stan::math::profile_map& get_stan_profile_data() { static stan::math::profile_map none; return none; }"
  ), at("all.hpp"))
  run("make", "-C", cmdstan_path(), "O=1", "-o", at("all.hpp"), at("all"))
  at("all")
}

for (some in split(names(cases), (seq_along(cases) - 1) %/% 24)) {
  dir.create(dir <- tempfile())
  fits <- lapply(cases[some], fitted_by, empty = TRUE)
  model <- together(lapply(fits, stancode), dir)
  for (name in some) {
    fit <- fits[[name]]
    write_stan_json(Filter(Negate(is.null), unclass(standata(fit))), data <- file.path(dir, "data.json"))
    Sys.setenv(PROGRAM = name)
    files <- file.path(dir, paste0(1:4, ".csv"))
    for (id in 1:4) {
      run(model, "sample num_warmup=500 num_samples=500", paste0("id=", id), "random seed=1", paste0("data file=", data), paste0("output file=", files[id]))
    }
    variables <- quietly(read_cmdstan_csv(files[1]))$metadata$stan_variables
    fit$fit <- quietly(read_csv_as_stanfit(files, variables, exclude = brms:::exclude_pars(fit)))
    saveRDS(means(rename_pars(fit)), file.path(kept, paste0(name, ".rds")))
    cat("CmdStan has sampled", name, "\n")
  }
}
