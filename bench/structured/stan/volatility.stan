// Stochastic volatility: the log variance h is a stationary AR(1) series.
data {
  int T;
  int<lower=0, upper=1> centred;
  vector[T] y;
}
parameters {
  real mu;
  real<lower=-1, upper=1> phi;
  real<lower=0> sigma;
  vector[T] u;
}
transformed parameters {
  vector[T] h = u;
  if (!centred) {
    h *= sigma;
    h[1] /= sqrt(1 - square(phi));
    for (t in 2:T) h[t] += phi * h[t - 1];
    h += mu;
  }
}
model {
  mu ~ normal(0, 5);
  sigma ~ normal(0, 1);
  if (centred) {
    u[1] ~ normal(mu, sigma / sqrt(1 - square(phi)));
    tail(u, T - 1) ~ normal(mu * (1 - phi) + phi * head(u, T - 1), sigma);
  } else {
    u ~ std_normal();
  }
  y ~ normal(0, exp(0.5 * h));
}
