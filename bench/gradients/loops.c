// The log densities and gradients of renewal.stan and adstock.stan, as plain loops with hand-written adjoints.
//
//   cc -O3 -mavx2 -ffp-contract=off -o loops loops.c -lm
//   loops renewal M T
//   loops adstock C T L
//
// It prints CPU seconds per gradient. For a comparison with Stan, standard error gets the log density and the sum of
// the gradient where all parameters are 0.1.
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static int groups, days, lags;
static double *w, *f, *x, *y;                         // named as in the programs
static double *series, *sums, *dseries, *dsums, *dw;  // d marks an adjoint

static double *zeros(size_t n) {
  double *p = calloc(n, sizeof(double));
  if (!p) {
    perror("loops");
    exit(1);
  }
  return p;
}

static double dot(int n, const double *a, const double *b) {
  double sum = 0;
  for (int i = 0; i < n; i++) sum += a[i] * b[i];
  return sum;
}

static void axpy(int n, double scale, const double *restrict from, double *restrict to) {
  for (int i = 0; i < n; i++) to[i] += scale * from[i];
}

static double prior(int n, const double *q, double *gradient) {
  for (int i = 0; i < n; i++) gradient[i] = -q[i];
  return -0.5 * dot(n, q, q);
}

static double renewal(const double *q, double *gradient) {
  double lp = prior(2 * groups, q, gradient);
  for (int m = 0; m < groups; m++) {
    double rate = exp(0.01 * q[groups + m]);
    series[0] = 500 * exp(q[m]);
    for (int t = 1; t < days; t++) series[t] = rate * dot(t, series, w + days - t);
    memset(dseries, 0, days * sizeof(double));
    for (int t = 0; t < days; t++) {
      double mean = 1 + dot(t, series, f + days - t);
      double count = y[m * days + t];
      lp += count * log(mean) - mean;
      axpy(t, count / mean - 1, f + days - t, dseries);
    }
    for (int t = days - 1; t > 0; t--) {
      gradient[groups + m] += 0.01 * dseries[t] * series[t];
      axpy(t, rate * dseries[t], w + days - t, dseries);
    }
    gradient[m] += dseries[0] * series[0];
  }
  return lp;
}

// The weights are stored with the longest lag first, so that all inner loops run forwards.
static double adstock(const double *q, double *gradient) {
  const double *a = q, *k = q + groups, *b = q + 2 * groups;
  double lp = prior(3 * groups, q, gradient);
  memcpy(dsums, y, days * sizeof(double));  // becomes the residuals
  for (int c = 0; c < groups; c++) {
    double *s = series + c * days, *weights = w + c * lags, *stock = sums + c * days;
    double half = exp(k[c]), decay = -0.1 * exp(a[c]);
    for (int t = 0; t < days; t++) s[t] = x[c * days + t] / (x[c * days + t] + half);
    for (int l = 0; l < lags; l++) weights[l] = exp(decay * (lags - 1 - l));
    for (int t = 0; t < days; t++) {
      int n = t < lags ? t + 1 : lags;
      stock[t] = dot(n, s + t + 1 - n, weights + lags - n);
    }
    axpy(days, -b[c], stock, dsums);
  }
  for (int c = 0; c < groups; c++) {
    double *s = series + c * days, *weights = w + c * lags;
    double decay = -0.1 * exp(a[c]);
    memset(dseries, 0, days * sizeof(double));
    memset(dw, 0, lags * sizeof(double));
    for (int t = 0; t < days; t++) {
      int n = t < lags ? t + 1 : lags;
      axpy(n, b[c] * dsums[t], weights + lags - n, dseries + t + 1 - n);
      axpy(n, b[c] * dsums[t], s + t + 1 - n, dw + lags - n);
    }
    for (int l = 0; l < lags; l++) gradient[c] += dw[l] * weights[l] * decay * (lags - 1 - l);
    for (int t = 0; t < days; t++) gradient[groups + c] -= dseries[t] * s[t] * (1 - s[t]);
    gradient[2 * groups + c] += dot(days, dsums, sums + c * days);
  }
  return lp - 0.5 * dot(days, dsums, dsums);
}

static void make_data(int is_renewal) {
  size_t cells = (size_t)groups * days;
  w = zeros((size_t)groups * lags);
  f = zeros(lags);
  x = zeros(cells);
  y = zeros(cells);
  series = zeros(cells);
  sums = zeros(cells);
  dseries = zeros(days);
  dsums = zeros(days);
  dw = zeros(lags);
  for (int l = 0; l < lags; l++) {
    w[l] = 0.2 * pow(0.8, lags - 1 - l);
    f[l] = 0.1 * pow(0.9, lags - 1 - l);
  }
  for (size_t i = 0; i < cells; i++) {
    x[i] = 1 + i % 7;
    y[i] = is_renewal ? 85 + i % 31 : i % 11;
  }
}

int main(int argc, char **argv) {
  int is_renewal = argc == 4 && strcmp(argv[1], "renewal") == 0;
  int is_adstock = argc == 5 && strcmp(argv[1], "adstock") == 0;
  if (is_renewal || is_adstock) {
    groups = atoi(argv[2]);
    days = atoi(argv[3]);
    lags = is_renewal ? days : atoi(argv[4]);
  }
  if (groups < 1 || days < 1 || lags < 1) {
    fprintf(stderr, "usage: loops renewal M T, or loops adstock C T L, with positive sizes\n");
    return 2;
  }
  make_data(is_renewal);
  int dimension = (is_renewal ? 2 : 3) * groups;
  double *q = zeros(dimension), *gradient = zeros(dimension);
  for (int i = 0; i < dimension; i++) q[i] = 0.1;

  double (*volatile model)(const double *, double *) = is_renewal ? renewal : adstock;  // keeps every call
  double lp = model(q, gradient), seconds = 0;
  long calls = 0;
  for (clock_t start = clock(); seconds < 0.3; seconds = (double)(clock() - start) / CLOCKS_PER_SEC) {
    for (int i = 0; i < 10; i++, calls++) model(q, gradient);
  }
  double sum = 0;
  for (int i = 0; i < dimension; i++) sum += gradient[i];
  fprintf(stderr, "log density %.12g, sum of the gradient %.12g\n", lp, sum);
  printf("%.6g\n", seconds / calls);
  return 0;
}
