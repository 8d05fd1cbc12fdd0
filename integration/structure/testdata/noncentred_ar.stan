// Non-centred stochastic volatility, whose Hessian is sparse only in the states.
data { int N_1; int N; vector[N] Y; }
parameters { real mu; real<lower=-1, upper=1> phi; real<lower=0> sigma; vector[N_1] z; }
transformed parameters {
  vector[N_1] h = sigma * z;
  h[1] /= sqrt(1 - phi^2);
  for (t in 2:N_1) h[t] += phi * h[t - 1];
  h += mu;
}
model { z ~ std_normal(); Y[1:N_1] ~ normal(0, exp(h / 2)); }
