// success ~ X + (1 + Z_2 | g), in the style of brms.
functions {
  matrix scale_r_cor(matrix z, vector SD, matrix L) { return transpose(diag_pre_multiply(SD, L) * z); }
}
data { int N; array[N] int success; matrix[N, 2] X; vector[N] Z_1; vector[N] Z_2; int N_1; array[N] int<lower=1> J_1; }
parameters { vector[2] b; real Intercept; vector<lower=0>[2] sd_1; matrix[2, N_1] z_1; cholesky_factor_corr[2] L_1; }
transformed parameters {
  matrix[N_1, 2] r_1 = scale_r_cor(z_1, sd_1, L_1);
  vector[N_1] r_1_1 = r_1[, 1];
  vector[N_1] r_1_2 = r_1[, 2];
  real lprior = student_t_lpdf(sd_1 | 3, 0, 2.5) - 2 * student_t_lccdf(0 | 3, 0, 2.5);
  lprior += lkj_corr_cholesky_lpdf(L_1 | 1);
}
model {
  vector[N] mu = rep_vector(0.0, N);
  mu += Intercept;
  for (n in 1:N) mu[n] += r_1_1[J_1[n]] * Z_1[n] + r_1_2[J_1[n]] * Z_2[n];
  target += bernoulli_logit_glm_lpmf(success | X, mu, b);
  target += lprior;
  target += std_normal_lpdf(to_vector(z_1));
}
