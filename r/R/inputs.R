# Writes R values as the executable reads them: data and initial values as JSON files, and options as flags.

write_text <- function(text, path) {
  writeBin(charToRaw(enc2utf8(paste0(text, "\n", collapse = ""))), path) # the same bytes on every platform
  path
}

# 17 significant digits reproduce every double.
write_json <- function(x, path) write_text(jsonlite::toJSON(x, auto_unbox = TRUE, digits = I(17)), path)

# Returns a list of variables in a form whose JSON is Stan's. what names the argument in errors.
stan_variables <- function(variables, what) {
  if (!is.list(variables) || !all_named(variables) || anyDuplicated(names(variables))) {
    fail(what, " must be a list whose elements have different names")
  }
  variables <- Filter(Negate(is.null), as.list(unclass(variables)))
  stats::setNames(Map(stan_value, variables, sprintf("%s$%s", what, names(variables))), as.character(names(variables)))
}

# An unnamed list is an array of its elements, and a named one a tuple.
stan_value <- function(x, name) {
  if (is.data.frame(x)) x <- data.matrix(x)
  if (is.list(x)) {
    return(lapply(x, stan_value, name))
  }
  if (is.factor(x) || is.logical(x)) x <- structure(as.integer(x), dim = dim(x))
  if (!is.numeric(x) && !is.character(x)) {
    fail(name, " has the class ", class(x)[[1]], ": want numbers, logical values, strings or a factor")
  }
  if (anyNA(x) && any(is.na(x) & !is.nan(x))) fail(name, " has missing values, which Stan does not accept")
  structure(as.vector(x), dim = dim(x))
}

# Returns the value of the flag --init for the forms of init that rstan and cmdstanr accept.
init_flag <- function(init, chains, dir) {
  if (is.null(init) || identical(init, "random")) {
    return(NULL)
  }
  if (identical(init, "0")) init <- 0
  if (is_number(init) && init >= 0) {
    return(if (init == 0) "feasible" else paste0("uniform:", flag_value(init)))
  }
  if (is_string(init)) {
    return(init)
  }
  values <- init_values(init, chains)
  write_json(unname(Map(stan_variables, values, sprintf("init[[%d]]", seq_along(values)))), file.path(dir, "init.json"))
}

# Returns a list of values for each chain.
init_values <- function(init, chains) {
  auto <- identical(chains, "auto")
  if (is.function(init)) {
    if (auto) fail('init cannot be a function with chains = "auto": give a list, whose length sets the chains')
    takes_id <- "chain_id" %in% names(formals(init))
    return(lapply(seq_len(chains), function(id) if (takes_id) init(chain_id = id) else init()))
  }
  if (!is.list(init) || is.object(init) || !all(vapply(init, is.list, TRUE))) {
    fail('init must be "random", a radius such as 0 or 0.5, a function, or a list with a list of values for each chain')
  }
  if (!auto && length(init) != chains) fail("init has ", length(init), " lists of values, for ", chains, " chains")
  init
}

# Flags that this package sets itself, or whose results it can't read.
reserved_flags <- c("out", "overwrite", "json", "quiet", "progress", "prob", "each", "data", "help")

# Returns options as flags. Those that are NULL are left out, and a vector repeats its flag.
as_flags <- function(options) {
  options <- Filter(Negate(is.null), options)
  flag <- function(name, value) {
    if (!is.atomic(value) || anyNA(value)) fail(name, " must be a number, a string, TRUE or FALSE")
    sprintf("--%s=%s", chartr("_", "-", name), vapply(value, flag_value, ""))
  }
  as.character(unlist(Map(flag, names(options), options), use.names = FALSE))
}

flag_value <- function(x) {
  if (is.logical(x)) tolower(x) else if (is.numeric(x)) sprintf("%.16g", x) else as.character(x)
}

# Stops if an option is not a flag of the command, and suggests the flag that has it as a synonym.
check_options <- function(options, command) {
  help <- query_drey("help", command, "--json")
  known <- setdiff(argument_name(vapply(help$flags, function(flag) flag$name, "")), reserved_flags)
  for (name in setdiff(names(options), known)) {
    synonyms <- Filter(function(flag) name %in% argument_name(unlist(flag$synonyms)), help$flags)
    misspelled <- known[utils::adist(name, known) <= nchar(name) / 3]
    near <- intersect(c(vapply(synonyms, function(flag) argument_name(flag$name), ""), misspelled), known)
    hint <- if (length(near) > 0) paste0("did you mean ", near[[1]], "?") else "see ?drey::sample for the options"
    fail("drey ", paste(command, collapse = " "), " has no option ", name, ": ", hint, class = "drey_input_error")
  }
}
