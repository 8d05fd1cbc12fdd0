// Counts over a latent nearest-neighbour Gaussian process: each of N points depends on M earlier ones.
data {
  int N, M;
  array[N] vector[2] at;
  array[N, M] int nb;
  array[N] int y;
}
transformed data {
  array[N] matrix[M, M] D;
  array[N] vector[M] d;
  for (i in 1:N) {
    for (j in 1:M) {
      d[i, j] = distance(at[i], at[nb[i, j]]);
      for (k in 1:M)
        D[i, j, k] = distance(at[nb[i, j]], at[nb[i, k]]);
    }
  }
}
parameters {
  real m;
  real<lower=0> s, range;
  vector[N] w;
}
model {
  m ~ normal(0, 2);
  s ~ normal(0, 1);
  range ~ lognormal(-1.5, 0.7);
  w[1:M] ~ multi_normal(rep_vector(0, M), gp_exponential_cov(at[1:M], s, range));
  for (i in (M + 1):N) {
    vector[M] c = exp(-d[i] / range);
    vector[M] a = mdivide_left_spd(exp(-D[i] / range), c);
    w[i] ~ normal(dot_product(a, w[nb[i]]), s * sqrt(1 - dot_product(a, c)));
  }
  y ~ poisson_log(m + w);
}
