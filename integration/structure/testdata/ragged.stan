// A loop over groups whose bounds are data, and a sparse design matrix.
data { int N; vector[N] Y; int N_1; array[N] int J_1; int N_2; array[N] int J_2; }
transformed data {
  array[N_1] int rows = rep_array(0, N_1);
  matrix[N, N_2] Z = rep_matrix(0, N, N_2);
  for (n in 1:N) { rows[J_1[n]] += 1; Z[n, J_2[n]] = 1; }
}
parameters { real<lower=0> tau; real<lower=0> sigma; vector[N_1] a; vector[N_2] u; }
model {
  vector[N] shift = Z * u;
  int first = 1;
  a ~ normal(0, tau); u ~ std_normal();
  for (j in 1:N_1) {
    segment(Y, first, rows[j]) ~ normal(a[j] + segment(shift, first, rows[j]), sigma);
    first += rows[j];
  }
}
