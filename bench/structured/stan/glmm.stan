// A Gaussian or logistic regression with random intercepts for F factors. With `slope`, there is one factor, and it also
// has a correlated random slope of the first predictor.
data {
  int N, K, F;
  int<lower=0, upper=1> binary, slope, centred;
  array[F] int levels;
  array[F, N] int level;
  matrix[N, K] X;
  vector[N] y;
}
transformed data {
  int L = sum(levels);
  array[F] int first;
  array[F, N] int position;
  for (f in 1:F) {
    first[f] = 1 + sum(levels[1:f - 1]);
    for (n in 1:N) position[f, n] = first[f] - 1 + level[f, n];
  }
  array[N] int event = to_int(to_array_1d(y));
  vector[N] x = X[, 1];
  row_vector[K] means = rep_row_vector(1.0 / N, N) * X;
  matrix[N, K] Xc = X - rep_matrix(means, N);
}
parameters {
  real alpha;
  vector[K] b;
  vector<lower=0>[1 - binary] sigma;
  vector<lower=0>[F + slope] sds;
  vector<lower=-1, upper=1>[slope] cor;
  vector[L] u;
  vector[slope * L] v;
}
transformed parameters {
  vector[L] intercepts = u;
  vector[slope * L] slopes = v;
  if (!centred) {
    for (f in 1:F) intercepts[first[f]:first[f] + levels[f] - 1] = sds[f] * segment(u, first[f], levels[f]);
    if (slope) slopes = sds[2] * cor[1] * u + sds[2] * sqrt(1 - square(cor[1])) * v;
  }
}
model {
  alpha ~ normal(0, 5);
  b ~ normal(0, 5);
  sigma ~ normal(0, 2.5);
  sds ~ normal(0, 2.5);
  target += log1m(square(cor)); // LKJ(2)
  if (centred) {
    for (f in 1:F) segment(u, first[f], levels[f]) ~ normal(0, sds[f]);
    if (slope) v ~ normal(sds[2] * cor[1] / sds[1] * u, sds[2] * sqrt(1 - square(cor[1])));
  } else {
    u ~ std_normal();
    v ~ std_normal();
  }
  vector[N] mu = (alpha + intercepts)[position[1]];
  for (f in 2:F) mu += intercepts[position[f]];
  if (slope) mu += slopes[position[1]] .* x;
  if (binary) event ~ bernoulli_logit_glm(Xc, mu, b);
  else y ~ normal_id_glm(Xc, mu, b, sigma[1]);
}
generated quantities {
  real Intercept = alpha - means * b;
}
