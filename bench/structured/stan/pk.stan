// One-compartment pharmacokinetics with first-order absorption, in closed form: M concentrations of N subjects.
data {
  int N, M;
  array[M] int id;
  vector[M] t, y;
}
parameters {
  vector[3] mu;
  vector<lower=0>[3] s;
  cholesky_factor_corr[3] L;
  matrix[3, N] z;
  real<lower=0> sigma;
}
model {
  matrix[N, 3] p = exp(rep_matrix(mu, N) + diag_pre_multiply(s, L) * z)';
  vector[M] ke = p[id, 2] ./ p[id, 3];
  vector[M] ka = p[id, 1] + ke;
  mu ~ normal([0, 1, 3.5]', 1);
  s ~ normal(0, 0.5);
  L ~ lkj_corr_cholesky(2);
  to_vector(z) ~ std_normal();
  sigma ~ normal(0, 0.5);
  y ~ lognormal(log(320 * ka ./ (p[id, 3] .* (ka - ke)) .* (exp(-ke .* t) - exp(-ka .* t))), sigma);
}
