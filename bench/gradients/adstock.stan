// A marketing-mix model: C channels over T days saturate, and then decay over L lags. loops.c has the same model.
data {
  int<lower=1> C;
  int<lower=1> T;
  int<lower=1> L;
  array[C] vector[T] x;  // spend, positive
  vector[T] y;
}
parameters {
  vector[C] a;  // log decay rate
  vector[C] k;  // log half-saturation point
  vector[C] b;
}
model {
  vector[T] mu = rep_vector(0, T);
  a ~ std_normal();
  k ~ std_normal();
  b ~ std_normal();
  for (c in 1:C) {
    vector[T] s = x[c] ./ (x[c] + exp(k[c]));
    vector[L] w;
    for (l in 1:L) w[l] = exp(-0.1 * exp(a[c]) * (l - 1));
    for (t in 1:T) {
      real stock = 0;
      for (l in 1:min(t, L)) stock += w[l] * s[t - l + 1];
      mu[t] += b[c] * stock;
    }
  }
  y ~ normal(mu, 1);
}
