// Confirmatory factor analysis: item j loads on factor f[j] of three correlated ones.
data {
  int N;
  matrix[N, 12] y;
  array[12] int f;
}
parameters {
  vector[12] nu;
  vector<lower=0>[12] lambda, psi;
  cholesky_factor_corr[3] L;
  matrix[N, 3] z;
}
model {
  matrix[N, 3] eta = z * L';
  to_vector(z) ~ std_normal();
  nu ~ normal(0, 5);
  lambda ~ normal(0, 2);
  psi ~ normal(0, 2);
  L ~ lkj_corr_cholesky(1);
  for (j in 1:12)
    y[, j] ~ normal(nu[j] + lambda[j] * eta[, f[j]], psi[j]);
}
