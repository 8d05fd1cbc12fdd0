// A linear two-compartment model with oral absorption.
data {
  int S;
  int T;
  array[T] real ts;
  array[S] vector[T] y;
}
parameters {
  vector[4] mu;
  vector<lower=0>[4] om;
  array[S] vector[4] z;
  real<lower=0> s;
}
model {
  mu ~ normal(0, 0.5);
  om ~ std_normal();
  s ~ std_normal();
  for (i in 1 : S) {
    vector[4] p = exp(mu + 0.2 * om .* z[i]);
    vector[3] x = [10, 0, 0]';
    matrix[3, 3] K = [[-p[1], 0, 0], [p[1], -0.2 * p[2] - 0.3 * p[3], 0.2 * p[4]], [0, 0.3 * p[3], -0.2 * p[4]]];
    z[i] ~ std_normal();
    for (t in 1 : T) {
      x = matrix_exp(K * (ts[t] - (t == 1 ? 0 : ts[t - 1]))) * x;
      y[i, t] ~ lognormal(log(x[2]), s);
    }
  }
}
