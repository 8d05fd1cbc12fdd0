// A random walk that is observed with noise.
data {
  int T;
  int<lower=0, upper=1> centred;
  vector[T] y;
}
parameters {
  real<lower=0> tau, sigma;
  vector[T] u;
}
transformed parameters {
  vector[T] level = centred ? u : cumulative_sum(append_row(u[1], tau * tail(u, T - 1)));
}
model {
  tau ~ normal(0, 1);
  sigma ~ normal(0, 2.5);
  u[1] ~ normal(0, 5);
  if (centred) tail(u, T - 1) ~ normal(head(u, T - 1), tau);
  else tail(u, T - 1) ~ std_normal();
  y ~ normal(level, sigma);
}
