// Multi-species occupancy: S species at J sites, each visited K times. Presence is marginalised.
data {
  int S, J, K;
  vector[J] x;
  array[S, J] int y;
}
parameters {
  vector[3] mu;
  vector<lower=0>[3] s;
  cholesky_factor_corr[3] L;
  matrix[3, S] z;
}
model {
  matrix[3, S] b = rep_matrix(mu, S) + diag_pre_multiply(s, L) * z;
  mu ~ normal(0, 2);
  s ~ normal(0, 2);
  L ~ lkj_corr_cholesky(2);
  to_vector(z) ~ std_normal();
  for (i in 1:S) {
    for (j in 1:J) {
      real e = b[1, i] + b[2, i] * x[j];
      if (y[i, j] > 0)
        target += log_inv_logit(e) + binomial_logit_lpmf(y[i, j] | K, b[3, i]);
      else
        target += log_sum_exp(log_inv_logit(e) + binomial_logit_lpmf(0 | K, b[3, i]), log1m_inv_logit(e));
    }
  }
}
