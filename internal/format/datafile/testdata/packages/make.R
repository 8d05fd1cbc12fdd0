# Writes the files of this folder: Rscript make.R. It needs haven, bit64 and LibreOffice's soffice.
# They were made with R 4.4, haven 2.5 and LibreOffice 7.4.
library(haven)
set.seed(1)

# One table in every format. The levels of dose are not in alphabetical order, and two scores are missing.
trial <- expand.grid(dose = c("none", "low", "high"), clinic = c("Bern", "Genève", "Łódź", "Wien"), visit = 1:2)
trial$day <- as.Date("2024-02-20") + sample(0:40, 24)
trial$age <- sample(20:70, 24)
trial$score <- round(10 + 2 * as.integer(trial$dose) + as.integer(trial$clinic) + rnorm(24), 2)
trial$score[c(5, 14)] <- NA
trial$clinic <- as.character(trial$clinic)
attr(trial, "out.attrs") <- NULL
write.csv(trial, "trial.csv", row.names = FALSE, na = "", quote = FALSE)
saveRDS(trial, "trial.rds")
saveRDS(trial, "trial-xz.rds", compress = "xz")
saveRDS(trial, "trial-2.rds", compress = "bzip2", version = 2)
writeBin(serialize(trial, NULL, xdr = FALSE), "trial-native.rds")
# A workspace has more than data: compiled code, environments and a long sequence come before the table.
fn <- compiler::cmpfun(function(x, ...) { for (i in x) if (i > 1) print(sum(i, ...)); function() x })
env <- list2env(list(a = 1i, b = as.raw(1), f = y ~ x, base = sum, ns = asNamespace("stats")))
long <- 1:2e9
save(fn, env, long, trial, file = "trial.RData")
coded <- trial
coded$score <- labelled_spss(replace(trial$score, c(5, 14), c(-9, 999)), c(refused = -9), na_values = -9, na_range = c(900, Inf))
write_sav(coded, "trial.sav")
write_sav(coded, "trial-plain.sav", compress = "none")
write_sav(coded, "trial.zsav", compress = "zsav")
saveRDS(read_sav("trial.sav", user_na = TRUE), "trial-haven.rds")
system("soffice --headless --infilter=CSV:44,34,76 --convert-to ods trial.csv", ignore.stdout = TRUE)

# Every kind of column.
kinds <- tibble::tibble(
  a_name_of_more_than_eight_bytes = c(-1.5, 0, 1e10),
  grade = factor(c("poor", NA, "good"), c("poor", "fair", "good"), ordered = TRUE),
  died = labelled(c(1, 0, 1), c(Survived = 0, Died = 1)),
  sex = labelled_spss(c("m", "x", "f"), c(Woman = "f", Man = "m"), na_values = "x"),
  town = labelled_spss(c("code-0000002", "code-0000001", "unknown"), c(Graz = "code-0000002", Linz = "code-0000001"), na_values = "unknown"),
  essay = c(strrep("0123456789", 60), "", "ü"),
  born = as.Date(c("1931-05-17", NA, "2024-02-29")),
  seen = as.POSIXct(c("2024-03-31 14:05:09", "1969-12-31 23:59:59", "2000-01-01 00:00:00"), tz = "UTC"),
  took = hms::hms(c(90, 3600, 5))
)
write_sav(kinds, "kinds.sav")
kinds$flag <- c(TRUE, NA, FALSE)
kinds$id <- bit64::as.integer64(c("9007199254740993", "-1", "2"))
kinds$row <- 1:3
kinds$gears <- factor(c(8, 4, 6), c(8, 6, 4))
kinds$digits <- as.character(c(10, 2.5, 3))
kinds$sorted <- sort(c(3, 1, 2))
kinds$latin <- iconv(c("ä", "é", "x"), "UTF-8", "latin1")
kinds$x <- matrix(1:6, 3)
kinds$nested <- list(1, 2, 3)
saveRDS(kinds, "kinds.rds")

# Data for Stan, and files without one table.
N <- 2L
y <- c(0.5, 2)
one <- as.array(7)
cube <- array(1:12, c(2, 3, 2))
saveRDS(list(N = N, y = y, one = one, cube = cube), "stan.rds")
save(N, y, one, cube, file = "stan.RData")
saveRDS(cbind(a = 1:2, b = 3:4), "matrix.rds")
first <- data.frame(y = 1:2)
second <- data.frame(z = 3:4)
save(first, second, file = "two.RData")
saveRDS(structure(list(coefficients = 1), class = "lm"), "model.rds")
saveRDS(first, "ascii.rds", ascii = TRUE)
