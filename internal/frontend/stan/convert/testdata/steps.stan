// What is no arithmetic on all rows: loops in order, elements, conditions and functions.
functions {
  real softened(real x, int times) {
    if (x < -0.1) return times * x;
    if (times > 5) reject("too often");
    real y = x;
    for (k in 1:times) y = log1p_exp(y);
    return y;
  }
  real tilted_lpdf(vector y, real a) { return a * sum(y) - dot_self(y[2:]) / size(y); }
  real few_lpmf(int k, real eta) { if (k == 0) return log_inv_logit(eta); return poisson_log_lpmf(k | eta); }
  vector decay(real t, vector y, real rate) { return -rate * y; }
}
data {
  int N, J;
  array[N] int<lower=1, upper=J> town;
  vector[N] price;
  array[N] int sold;
  matrix[N, 2] X;
}
transformed data {
  int M = N - 1;
  int most = 0;
  for (n in 1:N) if (sold[n] > most) most = sold[n];
}
parameters {
  real a;
  real<lower=0> s;
  vector[J] z;
  simplex[2] w;
  unit_vector[2] heading;
}
transformed parameters {
  vector[N] h;
  matrix[J, 2] table;
  h[1] = a;
  for (n in 2:N) h[n] = 0.5 * h[n - 1] + z[town[n]];
  for (j in 1:J) for (k in 1:2) table[j, k] = j > k ? z[j] : softened(z[j] * k, 2);
}
model {
  vector[N] mean = rep_vector(0, N);
  real total = 0;
  z ~ tilted(a * heading[2]);
  for (n in 2:N) price[n] ~ normal(price[n - 1] * a, s);
  for (n in 1:N) {
    total += price[n] * a;
    if (sold[n] == 0 || price[n] > 2) mean[n] = h[n]; else mean[n] = -most;
  }
  for (n in 1:N) if (sold[n] > 0) sold[n] ~ poisson_log(mean[n]); else target += log_mix(w[1], 0, poisson_log_lpmf(0 | a));
  for (n in 1:M) target += -square(sum(h[1:n]) - total);
  for (n in 1:N) { 1 ~ bernoulli_logit(a); price[n] ~ normal(X[n]' .* w, 2); }
  for (n in 1:N) sold[n] ~ few(h[n]);
  mean[2:3] = append_row(a, z[2:2]);
  mean[{5, 1}] = [s, 1]';
  if (s > 100) reject("wide");
  target += sum(table[:, 2]) * mean[2] + mean[5] * col(table, 1)[J] + ode_rk45(decay, w, 0, {1.0}, s)[1, 2] + normal_lccdf(h | a, s) + sold[5] / 2 * a;
}
generated quantities {
  real drawn = normal_rng(a, s);
  int above = a > z[1];
  real twice = 2 * drawn;
}
