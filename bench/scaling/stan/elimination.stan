// Population pharmacokinetics: an intravenous dose with saturable elimination, solved for all subjects at once by
// Runge-Kutta steps of an hour. The capacity is bounded, so that the steps are stable.
functions {
  vector slope(vector concentration, vector capacity) {
    return -capacity .* concentration ./ (1 + concentration);
  }
}
data {
  int N, T;
  array[T] vector[N] y; // the log concentration after each step
}
parameters {
  vector[2] mu;
  vector<lower=0>[2] tau;
  vector[N] u, v;
  real<lower=0> sigma;
}
model {
  mu ~ std_normal();
  tau ~ normal(0, 0.5);
  u ~ std_normal();
  v ~ std_normal();
  sigma ~ normal(0, 0.5);
  vector[N] concentration = exp(mu[1] + tau[1] * u), capacity = inv_logit(mu[2] + tau[2] * v);
  for (t in 1:T) {
    vector[N] a = slope(concentration, capacity);
    vector[N] b = slope(concentration + a / 2, capacity);
    vector[N] c = slope(concentration + b / 2, capacity);
    concentration += (a + 2 * b + 2 * c + slope(concentration + c, capacity)) / 6;
    y[t] ~ normal(log(concentration), sigma);
  }
}
