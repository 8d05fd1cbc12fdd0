// Poisson counts in areas, with the BYM2 mixture of an intrinsic CAR field and independent effects.
data {
  int N, E;
  int<lower=0, upper=1> centred;
  array[E] int node1, node2;
  real scaling;
  vector[N] x, log_expected;
  array[N] int y;
}
parameters {
  real alpha, beta;
  real<lower=0> sigma;
  real<lower=0, upper=1> rho;
  sum_to_zero_vector[N] phi;
  vector[N] u;
}
transformed parameters {
  vector[N] effect = centred ? u : sigma * sqrt(rho / scaling) * phi + sigma * sqrt(1 - rho) * u;
}
model {
  alpha ~ normal(0, 5);
  beta ~ normal(0, 5);
  sigma ~ normal(0, 1);
  rho ~ beta(0.5, 0.5);
  target += -0.5 * dot_self(phi[node1] - phi[node2]);
  if (centred) u ~ normal(sigma * sqrt(rho / scaling) * phi, sigma * sqrt(1 - rho));
  else u ~ std_normal();
  y ~ poisson_log(log_expected + alpha + beta * x + effect);
}
