// Centred correlated slopes, with loops.
data { int N; vector[N] Y; matrix[N, 2] X; int N_1; array[N] int J_1; }
parameters { vector[2] mu; vector<lower=0>[2] tau; corr_matrix[2] Omega; array[N_1] vector[2] beta; real<lower=0> sigma; }
model {
  for (j in 1:N_1) beta[j] ~ multi_normal(mu, quad_form_diag(Omega, tau));
  for (n in 1:N) Y[n] ~ normal(X[n] * beta[J_1[n]], sigma);
}
