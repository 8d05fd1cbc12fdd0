# Writes random designs with R's answers, each in a folder of its own:
#
#   Rscript generate.R DIR FIRST LAST [one]
#
# A folder has design.json, and the table as data.rds, data.sav, data.dta and data.csv, with rows to predict in new.*.
# With "one", only the format that is sampled is written: that is how testdata was made.

suppressPackageStartupMessages({
  library(nlme)
  library(survival)
})
here <- dirname(sub("^--file=", "", grep("^--file=", commandArgs(), value = TRUE)))
source(file.path(here, "designs.R"), encoding = "UTF-8")
source(file.path(here, "answers.R"))
emmeans::emm_options(msg.interaction = FALSE, lmer.df = "asymptotic")

formats <- c("rds", "sav", "dta", "csv")

write_table <- function(d, path, format) {
  for (name in intersect(names(value_labels), names(d))) {
    if (format != "csv") d[[name]] <- haven::labelled(d[[name]], value_labels[[name]])
  }
  path <- paste0(path, ".", format)
  switch(format,
    rds = saveRDS(d, path),
    sav = haven::write_sav(d, path),
    dta = haven::write_dta(d, path),
    csv = write.csv(d, path, row.names = FALSE, fileEncoding = "UTF-8")
  )
}

# The flags that give a CSV file's factors the order of levels that the other formats carry.
level_flags <- function(d) {
  factors <- Filter(is.factor, droplevels(d)[intersect(c("a", "b", "y"), names(d))])
  unlist(lapply(names(factors), function(name) c("--levels", paste0(name, "=", paste(levels(factors[[name]]), collapse = "|")))))
}

arguments <- commandArgs(trailingOnly = TRUE)
for (number in as.integer(arguments[2]):as.integer(arguments[3])) {
  m <- random_design(number)
  rownames(m$data) <- NULL
  folder <- file.path(arguments[1], m$name)
  dir.create(folder, recursive = TRUE, showWarnings = FALSE)
  sampled <- formats[(number - 1) %% length(formats) + 1]
  rows <- 1:5
  for (format in if (is.na(arguments[4])) formats else sampled) {
    write_table(m$data, file.path(folder, "data"), format)
  }
  write_table(m$data[rows, ], file.path(folder, "new"), sampled)
  design <- list(
    formula = m$formula, family = m$family, format = sampled, csv_flags = I(level_flags(m$data)),
    warning = if (is.null(m$warning)) "" else m$warning, questions = suppressMessages(ask(m, rows))
  )
  jsonlite::write_json(design, file.path(folder, "design.json"), auto_unbox = TRUE, digits = I(7), na = "null")
}
