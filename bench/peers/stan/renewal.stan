// The renewal equation of epidemics in several regions: a convolution over slices that differ in length.
data {
  int N;
  int T;
  int D;
  vector[D] interval; // the generation interval, longest delay first
  array[N, T] int y;
}
parameters {
  vector<offset=3, multiplier=0.3>[N] log_start;
  vector<offset=0.5, multiplier=0.05>[N] log_r;
  real<offset=0.01, multiplier=0.001> decline;
}
model {
  log_start ~ normal(3, 1);
  log_r ~ normal(0.3, 0.3);
  decline ~ normal(0, 0.02);
  for (s in 1:N) {
    vector[T] infections;
    infections[1] = exp(log_start[s]);
    for (t in 2:T) {
      int delays = min(D, t - 1);
      infections[t] = exp(log_r[s] - decline * t) * dot_product(segment(infections, t - delays, delays), tail(interval, delays));
    }
    y[s] ~ poisson(infections);
  }
}
