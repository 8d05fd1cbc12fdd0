// Y ~ X + (1 | g) + (1 | h), in the style of brms.
data {
  int N; vector[N] Y; matrix[N, 2] X; vector[N] Z_1;
  int N_1; array[N] int<lower=1> J_1; int N_2; array[N] int<lower=1> J_2;
}
transformed data {
  matrix[N, 2] Xc;
  for (i in 1:2) Xc[, i] = X[, i] - mean(X[, i]);
}
parameters {
  vector[2] b; real Intercept; real<lower=0> sigma;
  vector<lower=0>[1] sd_1; array[1] vector[N_1] z_1;
  vector<lower=0>[1] sd_2; array[1] vector[N_2] z_2;
}
transformed parameters {
  vector[N_1] r_1_1 = (sd_1[1] * (z_1[1]));
  vector[N_2] r_2_1 = (sd_2[1] * (z_2[1]));
  real lprior = 0;
  lprior += student_t_lpdf(Intercept | 3, 0, 2.5);
  lprior += student_t_lpdf(sigma | 3, 0, 2.5) - 1 * student_t_lccdf(0 | 3, 0, 2.5);
  lprior += student_t_lpdf(sd_1 | 3, 0, 2.5) - 1 * student_t_lccdf(0 | 3, 0, 2.5);
  lprior += student_t_lpdf(sd_2 | 3, 0, 2.5) - 1 * student_t_lccdf(0 | 3, 0, 2.5);
}
model {
  vector[N] mu = rep_vector(0.0, N);
  mu += Intercept;
  for (n in 1:N) mu[n] += r_1_1[J_1[n]] * Z_1[n] + r_2_1[J_2[n]] * Z_1[n];
  target += normal_id_glm_lpdf(Y | Xc, mu, b, sigma);
  target += lprior;
  target += std_normal_lpdf(z_1[1]);
  target += std_normal_lpdf(z_2[1]);
}
