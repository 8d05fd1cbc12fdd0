// A two-compartment model with Michaelis-Menten elimination.
functions {
  vector f(real t, vector x, vector p) {
    return [-p[1] * x[1], p[1] * x[1] - p[2] * x[2] / (3 + x[2]) - 0.3 * p[3] * x[2] + 0.2 * p[4] * x[3],
            0.3 * p[3] * x[2] - 0.2 * p[4] * x[3]]';
  }
}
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
    array[T] vector[3] x = ode_rk45_tol(f, [10, 0, 0]', 0, ts, 1e-6, 1e-6, 10000, exp(mu + 0.2 * om .* z[i]));
    z[i] ~ std_normal();
    y[i] ~ lognormal(log(x[ : , 2]), s);
  }
}
