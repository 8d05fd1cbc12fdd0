// A simultaneous autoregressive model.
data {
  int N;
  matrix[N, N] W;
  vector[N] y;
}
parameters {
  real<lower=-1, upper=1> rho;
  real<lower=0> s;
}
model {
  matrix[N, N] B = identity_matrix(N) - rho * W;
  s ~ std_normal();
  target += log_determinant(B) + normal_lpdf(B * y | 0, s);
}
