# Simulates three designs, fits them with lme4 and writes emmeans's estimates to emmeans.csv.
# Usage, in this directory: Rscript emmeans.R
suppressPackageStartupMessages({library(lme4); library(emmeans)})
set.seed(58)
emm_options(lmer.df = "asymptotic")  # the split plot is given the degrees of freedom of its strata below
noise <- function(group, sd) rnorm(nlevels(factor(group)), 0, sd)[factor(group)]
save_data <- function(d, name) write.csv(d, paste0(name, ".csv"), row.names = FALSE, quote = FALSE)

# One row for each estimate. The labels are drey's; df is that of the t interval.
rows <- function(design, question, x, labels, df = Inf) {
  s <- as.data.frame(confint(x, level = 0.9, adjust = "none", df = df))
  n <- ncol(s)
  data.frame(design, question, label = labels(s), estimate = s[[n - 4]], low = s[[n - 1]], high = s[[n]])
}
one <- function(s) as.character(s[[1]])
two <- function(s) paste(s[[2]], s[[1]], sep = "; ")

# A split plot: irrigation on whole plots within 10 blocks, variety on subplots.
d <- expand.grid(variety = c("v1", "v2", "v3"), water = c("dry", "mid", "wet"), block = sprintf("b%02d", 1:10))
d$yield <- with(d, round(20 + 1.5 * as.integer(water) + 0.8 * (variety == "v2") + 1.2 * (variety == "v3" & water == "wet") +
  noise(block, 2) + noise(paste(block, water), 1.5) + rnorm(90), 2))
save_data(d, "splitplot")
fit <- lmer(yield ~ water * variety + (1 | block / water), d)
water <- suppressMessages(emmeans(fit, ~water))
cells <- emmeans(fit, ~ variety | water)
# Satterthwaite's degrees of freedom of a whole-plot mean, from the mean squares of blocks (9) and whole plots (18).
v <- as.data.frame(VarCorr(fit))$vcov
plots <- v[3] + 3 * v[1]
blocks <- plots + 9 * v[2]
satterthwaite <- (blocks + 2 * plots)^2 / (blocks^2 / 9 + (2 * plots)^2 / 18)
out <- rbind(
  rows("splitplot", "means", water, one, satterthwaite),
  rows("splitplot", "pairs", contrast(water, "revpairwise"), one, 18),
  rows("splitplot", "pairs by", contrast(cells, "revpairwise"), two, 54),
  rows("splitplot", "interaction", contrast(emmeans(fit, ~ variety * water), interaction = "revpairwise"), two, 54))

# An unbalanced two-way design with a covariate, in 24 clinics.
n <- c(60, 10, 20, 12, 48, 30)
d <- expand.grid(drug = c("a", "b", "c"), sex = c("f", "m"))[rep(1:6, n), ]
d$clinic <- sample(sprintf("c%02d", 1:24), 180, replace = TRUE)
d$age <- round(rnorm(180, 50 + 8 * (d$sex == "m"), 10))
d$score <- with(d, round(10 + (drug == "b") + 2 * (drug == "c") + 3 * (sex == "m") - 2 * (drug == "b" & sex == "m") +
  (0.1 + 0.05 * (sex == "m")) * (age - 50) + noise(clinic, 1) + rnorm(180, 0, 1.5), 2))
save_data(d, "unbalanced")
fit <- lmer(score ~ drug * sex + age * sex + (1 | clinic), d)
drug <- suppressMessages(emmeans(fit, ~drug))
slopes <- suppressMessages(emtrends(fit, ~sex, "age"))
out <- rbind(out,
  rows("unbalanced", "means", drug, one),
  rows("unbalanced", "pairs", contrast(drug, "revpairwise"), one),
  rows("unbalanced", "slopes", slopes, one),
  rows("unbalanced", "slope pairs", contrast(slopes, "revpairwise"), one))

# A logistic mixed model: germinated seeds in 40 trays.
d <- expand.grid(soil = c("clay", "loam", "sand"), light = c("shade", "sun"), tray = sprintf("t%02d", 1:40))
d <- d[runif(240) < ifelse(d$light == "sun", 1, 0.5), ]
d$n <- sample(5:15, nrow(d), replace = TRUE)
d$germinated <- with(d, rbinom(nrow(d), n, plogis(-1.2 + 0.7 * (soil == "loam") + 0.3 * (soil == "sand") + 2 * (light == "sun") +
  0.5 * (soil == "sand" & light == "sun") + noise(tray, 0.7))))
save_data(d, "logistic")
fit <- glmer(cbind(germinated, n - germinated) ~ soil * light + (1 | tray), d, binomial)
soil <- suppressMessages(emmeans(fit, ~soil, type = "response"))
out <- rbind(out,
  rows("logistic", "means", soil, one),
  rows("logistic", "link means", update(soil, type = "link"), one),
  rows("logistic", "odds ratios", contrast(soil, "revpairwise"), one),
  rows("logistic", "ratios", contrast(regrid(soil, "log"), "revpairwise", type = "response"), one),
  rows("logistic", "differences", contrast(regrid(soil), "revpairwise"), one),
  rows("logistic", "interaction", contrast(emmeans(fit, ~ soil * light, type = "response"), interaction = "revpairwise"), two))
out[4:6] <- signif(out[4:6], 6)
write.csv(out, "emmeans.csv", row.names = FALSE, quote = FALSE)
