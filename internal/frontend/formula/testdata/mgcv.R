# Writes mgcv.json: the prior covariance of mgcv's smooths at the fitted rows and at new ones, which does not depend on
# the parameterisation. Run it with Rscript; it needs the packages mgcv, MASS and jsonlite.
library(mgcv)
set.seed(1)
d <- data.frame(x = round(rexp(40), 2), z = round(runif(40, -3, 9), 1), month = rep(1:12, length.out = 40), y = round(rnorm(40), 2))
other <- data.frame(x = c(-1, 0.77, 9), z = c(12, 0.5, -5), month = c(0.7, 14, -3.5)) # beyond the ends, too
cases <- list(
  list('s(x, bs = "cr")'), list('s(z, bs = "cr", k = 3)'), list('s(month, bs = "cc")'), list('s(x, bs = "cc", k = 4)'),
  list('s(month, bs = "cc", k = 6)', list(month = c(0.5, 12.5))), list('s(z, bs = "cr", k = 4)', list(z = c(-2, 0, 1, 8))),
  list("te(x, z)"), list('te(month, z, bs = c("cc", "cr"), k = c(5, 4))', list(month = c(0, 12))), list("te(x, z, month, k = 3)")
)
sds <- c(0.7, 2, 1.3)
rows <- c(1:5, 41:43)
out <- lapply(cases, function(case) {
  knots <- if (length(case) > 1) case[[2]]
  s <- smoothCon(eval(parse(text = case[[1]])), d, knots = knots, scale.penalty = FALSE)[[1]]
  x <- rbind(s$X, PredictMat(s, other))
  x <- sweep(x, 2, colMeans(s$X))[rows, ] # the sum-to-zero constraint
  # drey scales each margin's penalty so that its standard deviation is the root mean square of its function at the knots.
  margins <- if (is.null(s$margin)) list(s) else s$margin
  penalties <- lapply(margins, function(m) m$S[[1]] * sum(diag(MASS::ginv(m$S[[1]], 1e-12))))
  if (length(margins) > 1) penalties <- tensor.prod.penalties(penalties)
  precision <- Reduce(`+`, Map(function(p, sd) p / sd^2, penalties, sds[seq_along(margins)]))
  term <- if (is.null(knots)) case[[1]] else sub("\\)$", paste0(", knots = ", deparse(knots), ")"), case[[1]])
  list(term = term, covariance = ncol(x) * x %*% MASS::ginv(precision, 1e-12) %*% t(x), unpenalised = s$null.space.dim - 1)
})
jsonlite::write_json(list(mgcv = format(packageVersion("mgcv")), data = as.list(d), other = as.list(other), sds = sds, rows = rows - 1, smooths = out),
  "mgcv.json", auto_unbox = TRUE, digits = 12)
