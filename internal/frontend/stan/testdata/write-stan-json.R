# Writes random lists and data frames as saveRDS and cmdstanr's write_stan_json write them, each with a data block.
#   Rscript write-stan-json.R write-stan-json.json 20
# The arguments are the file and the number of cases. Case i has the seed i.
args <- commandArgs(TRUE)
one <- function(x) x[[sample(length(x), 1)]]
reals <- function(n) round(rnorm(n), 3)
level_sets <- list(
  letters[1:5], c("3", "1", "2"), c("10", "2.5", "1e3", "07"), c("no", "yes"), c("yes", "no"), c("no", "Yes", "yes"), c("TRUE", "FALSE"),
  c("V10", "V2", "V1"), c("1_12", "11_2", "1_2"), c("drug", "DRUG", "drug "), c("2024-03-01", "2023-01-01"), c("NaN", "1", "Inf"), c(".", "2", "1"),
  c("5 mg", "20 mg", "1 mg"), c("a\tb", "é", "NA"), "only"
)
a_factor <- function(n) {
  levels <- one(level_sets)
  factor(sample(sample(levels, sample(length(levels), 1)), n, TRUE), levels, ordered = runif(1) < 0.3)
}
sizes <- function(dims) paste(dims, collapse = ", ")
variable <- function(value, type) list(value = value, type = type)
ints <- function(value, dims) variable(value, sprintf("array[%s] int", sizes(dims)))
numbers <- function(value, dims) variable(value, sprintf("array[%s] real", sizes(dims)))
columns <- list(
  function(n) variable(reals(n), sprintf("vector[%d]", n)),
  function(n) ints(sample(-9:9, n, TRUE), n),
  function(n) ints(runif(n) < 0.5, n),
  function(n) ints(a_factor(n), n),
  function(n) ints(a_factor(n), n),
  function(n) variable(a_factor(n), sprintf("vector[%d]", n)),
  function(n) ints(haven::labelled(sample(c(0, 5, 20), n, TRUE), c(none = 0, low = 5, low = 20, high = 100)), n),
  function(n) variable(scale(reals(n + 1))[seq_len(n), , drop = FALSE], sprintf("matrix[%d, 1]", n)),
  function(n) variable(matrix(reals(2 * n), n, 2), sprintf("matrix[%d, 2]", n))
)
others <- list(
  function(n) variable(n, "int"),
  function(n) variable(a_factor(1), "int"),
  function(n) variable(one(list(0.5, Inf, -Inf, 1e-300)), "real"),
  function(n) numbers(array(reals(6 * n), c(2, n, 3)), c(2, n, 3)),
  function(n) ints(matrix(runif(2 * n) < 0.5, 2, n), c(2, n)),
  function(n) ints(table(factor(sample(2, 9, TRUE), 1:2), factor(sample(3, 9, TRUE), 1:3)), c(2, 3)),
  function(n) numbers(replicate(3, reals(n + 1), simplify = FALSE), c(3, n + 1)),
  function(n) numbers(replicate(2, matrix(reals(3 * n), n, 3), simplify = FALSE), c(2, n, 3)),
  function(n) variable(data.frame(v1 = reals(n), f = a_factor(n), b = runif(n) < 0.5), sprintf("matrix[%d, 3]", n)),
  function(n) variable(numeric(0), "vector[0]")
)
encoded <- function(path) gsub("\n", "", jsonlite::base64_enc(readBin(path, "raw", file.size(path))))
cases <- lapply(seq_len(as.integer(args[2])), function(seed) {
  set.seed(seed)
  n <- one(c(1L, 2L, 5L, 8L))
  is_frame <- seed %% 3 == 0
  makers <- c(sample(columns, 4, TRUE), if (!is_frame) sample(others, 4, TRUE))
  variables <- lapply(makers, function(make) make(n))
  names(variables) <- paste0("v", seq_along(variables))
  data <- lapply(variables, `[[`, "value")
  if (is_frame) data <- structure(data, class = "data.frame", row.names = seq_len(n))
  rds <- tempfile()
  json <- tempfile()
  saveRDS(data, rds)
  # write_stan_json fails on labelled vectors, so its users zap the labels.
  cmdstanr::write_stan_json(lapply(data, function(x) if (haven::is.labelled(x)) haven::zap_labels(x) else x), json)
  declarations <- paste0(sapply(variables, `[[`, "type"), " ", names(variables), ";", collapse = " ")
  list(program = paste("data {", declarations, "}"), rds = encoded(rds), json = as.character(jsonlite::minify(readLines(json))))
})
jsonlite::write_json(list(cmdstanr = format(packageVersion("cmdstanr")), cases = cases), args[1], auto_unbox = TRUE, pretty = TRUE)
