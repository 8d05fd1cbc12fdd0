// Population pharmacokinetics with saturable elimination: an ODE that is solved from dose to dose.
functions {
  vector slope(real t, vector amount, real absorption, real capacity) {
    return [-absorption * amount[1], absorption * amount[1] - capacity * amount[2] / (2 + amount[2])]';
  }
}
data {
  int N;
  int T;
  array[N] int doses;
  array[N, T] real y; // the log concentration before each further dose
}
parameters {
  vector[2] mu;
  real<lower=0> tau;
  vector[N] z;
  real<lower=0> sigma;
}
model {
  mu ~ normal(0, 0.3);
  tau ~ normal(0, 0.3);
  z ~ std_normal();
  sigma ~ normal(0, 0.3);
  for (s in 1:N) {
    vector[2] amount = [0, 0]';
    for (k in 1:doses[s]) {
      amount[1] += 1;
      amount = ode_rk45(slope, amount, 0, {2}, exp(mu[1]), exp(mu[2] + tau * z[s]))[1];
      y[s, k] ~ normal(log(amount[2]), sigma);
    }
  }
}
