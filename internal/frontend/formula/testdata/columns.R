# Writes the folder columns: one table in the formats of R, SPSS and Stata, and R's design matrices for it.
#   Rscript columns.R
library(haven)
set.seed(1)
n <- 24
some <- function(x) sample(rep_len(x, n))
dir.create("columns", showWarnings = FALSE)
design <- function(formula, d, r = formula) {
  m <- suppressWarnings(model.matrix(lm(as.formula(paste("y ~", r)), d)))
  list(formula = formula, columns = lapply(seq_len(ncol(m)), function(k) unname(m[, k])))
}

# What all formats can hold.
d <- data.frame(y = round(rnorm(n), 2), x = round(rnorm(n), 2), arm = some(c("1", "2", "3")), month = some(c("2024-01-01", "2024-02-01", "2024-06-01")))
d$dose <- labelled(some(c(0, 5, 20, 100)), c(placebo = 0, unused = 2, low = 5, mid = 20, high = 100))
d$pain <- labelled(some(0:5), c(none = 0, worst = 5))
d$site <- labelled(some(1:3), c(Home = 1, Other = 2, Other = 3))
d$smoker <- labelled(some(1:2), c(No = 1, Yes = 2))
d$died <- labelled(some(1:2), c(Yes = 1, No = 2))
d$cyl <- labelled(some(1:3), c("4" = 1, "6" = 2, "8" = 3))
d$wave <- labelled(some(c(1, 2, 4)), c("March 2024" = 1, "April 2024" = 2, "May 2025" = 4))
write_sav(d, "columns/labels.sav")
write_dta(d, "columns/labels.dta")
saveRDS(read_sav("columns/labels.sav"), "columns/labels.rds")
read <- read_sav("columns/labels.sav")
value <- as.numeric
labels <- list(
  design("arm * x", read), design("as.numeric(arm)", read), design("month", read), design("pain", read), design("factor(pain)", read),
  design("arm + x:as.numeric(arm)", read), design("as.numeric(dose) + pain", read), design("as.numeric(wave)", read),
  design("dose", read, "as_factor(dose)"), design("wave", read, "as_factor(wave)"), design("as_factor(pain)", read),
  design("as.numeric(as_factor(dose))", read), design("as.numeric(factor(dose))", read),
  design("log(dose + 1) + I(dose > 10) + scale(pain)", read, "log(value(dose) + 1) + I(dose > 10) + scale(value(pain))"),
  design("dose + x:log1p(dose)", read, "as_factor(dose) + x:log1p(value(dose))"),
  design("I(smoker == 1) + I(died == 2)", read), design("smoker + x:I(smoker == 1)", read, "as_factor(smoker) + x:value(smoker == 1)"),
  design("ifelse(died, x, 0)", read, "ifelse(died == 1, x, 0)"), design("site", read, "factor(site)"),
  design("I(died & x > 0)", read, "I(died == 1 & x > 0)"),
  design("as.numeric(cyl) + x:as.numeric(as.character(cyl))", read, "as.numeric(cyl) + x:as.numeric(as.character(as_factor(cyl)))")
)

# What only R can hold.
d <- d[c("y", "x")]
with_contrasts <- function(value, ..., used = c("p", "q", "r", "s")) `contrasts<-`(factor(some(used), c("p", "q", "r", "s")), ..., value = value)
d$z <- scale(d$x)
d$gap <- factor(some(c("a", "c", "e")), letters[1:5])
d$digits <- factor(some(c("3", "1", "NaN")), c("3", "1", "NaN"))
d$yes <- factor(some(c("no", "yes", "Yes")), c("no", "yes", "Yes"))
d$truth <- factor(some(c(FALSE, TRUE)))
d$day <- factor(some(c("2024-03-01", "2024-03-02", "2024-03-09")))
d$sum <- with_contrasts(contr.sum(4))
d$named <- with_contrasts("contr.helmert")
d$base <- with_contrasts(contr.treatment(4, base = 3))
d$trend <- with_contrasts(contr.poly(4))
d$own <- with_contrasts(cbind(first = c(3, -1, -1, -1) / 4))
d$fewer <- with_contrasts(cbind(a = c(1, -1, 0, 0), b = c(0, 0, 1, -1)), how.many = 2)
d$dropped <- with_contrasts(contr.sum(4), used = c("p", "r", "s"))
d$sparse <- with_contrasts(contr.sum(4, sparse = TRUE))
saveRDS(d, "columns/factors.rds")
factors <- lapply(c(
  "z", "gap", "as.numeric(gap)", "as.numeric(factor(gap))", "as.numeric(droplevels(gap))", "digits", "as.numeric(digits)", "yes",
  "as.numeric(truth)", "day", "as.numeric(day)", "sum * x", "0 + sum", "factor(sum)", "as.factor(sum)", "relevel(sum, 'q')", "C(sum, helmert)",
  "named", "base", "trend", "own * x", "fewer * truth", "dropped"
), design, d)
jsonlite::write_json(list(r = R.version.string, labels = labels, factors = factors), "columns/designs.json", auto_unbox = TRUE, digits = 15)
