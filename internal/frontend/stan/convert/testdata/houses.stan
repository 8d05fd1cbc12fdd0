data {
  int<lower=1> N;
  int<lower=1> J;
  int<lower=1> K;
  array[N] int<lower=1, upper=J> town;
  matrix[N, K] X;
  vector[N] price;
}
parameters {
  vector[J] level;
  real mu;
  real<lower=0> tau;
  vector[K] beta;
  real<lower=0> sigma_y;
}
model {
  vector[N] expected;
  mu ~ normal(0, 5);
  tau ~ cauchy(0, 2);
  sigma_y ~ student_t(3, 0, 2.5);
  for (j in 1:J) level[j] ~ normal(mu, tau);
  target += std_normal_lpdf(beta);
  for (n in 1:N) expected[n] = level[town[n]] + X[n] * beta;
  price ~ normal(expected, sigma_y);
}
generated quantities {
  array[N] real again = normal_rng(level[town] + X * beta, sigma_y);
}
