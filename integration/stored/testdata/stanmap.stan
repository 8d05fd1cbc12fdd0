// The drift is not linear in b, so the transport map of x computes it from the constants cos(u) and sin(u).
transformed data { int T = 40; vector[T] u = linspaced_vector(T, 1, T); vector[T] y = sin(u / 5) + sin(u .* u) / 2; }
parameters { real<lower=0> s; real b; vector[T] z; }
model {
  vector[T] w; vector[T] x;
  w[1] = b;
  for (t in 2:T) { real e = (t % 2 ? b * cos(t) : b * sin(t)); w[t] = 0.5 * w[t - 1] + e; }
  real drift = log_sum_exp(b * cos(u) + sin(u)) - 4;
  x[1] = z[1];
  for (t in 2:T) x[t] = 0.9 * x[t - 1] + drift + s * z[t];
  s ~ lognormal(-1, 0.3); b ~ normal(0, 0.1); z ~ std_normal();
  y ~ normal(x + w, 0.5);
}
