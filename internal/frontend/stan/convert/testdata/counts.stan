data {
  int N;
  int J;
  array[N] int<lower=1, upper=J> town;
  vector[J] size;
  vector[N] price;
  array[N] int sold;
}
transformed data {
  vector[N] z = (price - mean(price)) / sd(price);
}
parameters {
  real<lower=0> tau;
  real<lower=0> scale;
  vector[J] raw;
  real<lower=-1, upper=2> b;
  ordered[2] cuts;
  real<lower=0> phi;
}
transformed parameters {
  vector[J] a = tau * raw + size / 2;
}
model {
  tau ~ normal(1, scale);
  scale ~ exponential(1);
  raw ~ std_normal();
  cuts ~ normal(0, 1 + 1 / 2.0);
  for (n in 1:N) {
    real eta = a[town[n]] - b * z[n] ^ 2;
    eta += cuts[2] - cuts[1] + 0.1 * n;
    sold[n] ~ neg_binomial_2_log(eta, phi);
  }
  target += -phi / N;
  target += lbeta(1e15 * phi, 2.5) + lchoose(1e15 * tau, 3) + lbeta(2, N);
}
generated quantities {
  real ratio = exp(b);
}
