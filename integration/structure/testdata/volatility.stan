// Centred stochastic volatility, with a loop that carries the previous state.
data { int N_1; int N; vector[N] Y; }
parameters { real mu; real<lower=-1, upper=1> phi; real<lower=0> sigma; vector[N_1] h; }
model {
  real previous = 0;
  for (t in 1:N_1) {
    h[t] ~ normal(mu + phi * previous, sigma);
    Y[t] ~ normal(0, exp(h[t] / 2));
    previous = h[t] - mu;
  }
}
