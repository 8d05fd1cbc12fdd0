// Population pharmacodynamics: an indirect response, whose production is inhibited by a drug that decays exponentially.
// It is solved for all subjects at once by Runge-Kutta steps of an hour. The rate is bounded, so that they are stable.
functions {
  vector slope(real t, vector response, vector rate, vector potency) {
    return rate .* (inv(1 + potency * exp(-0.4 * t)) - response);
  }
}
data {
  int N, T;
  array[T] vector[N] y; // the log response after each step, relative to its baseline
}
parameters {
  vector[2] mu;
  vector<lower=0>[2] tau;
  vector[N] u, v;
  real<lower=0> sigma;
}
model {
  mu ~ normal(0, 2);
  tau ~ normal(0, 0.5);
  u ~ std_normal();
  v ~ std_normal();
  sigma ~ normal(0, 0.5);
  vector[N] rate = inv_logit(mu[1] + tau[1] * u), potency = exp(mu[2] + tau[2] * v), response = rep_vector(1, N);
  for (t in 1:T) {
    vector[N] a = slope(t - 1, response, rate, potency);
    vector[N] b = slope(t - 0.5, response + a / 2, rate, potency);
    vector[N] c = slope(t - 0.5, response + b / 2, rate, potency);
    response += (a + 2 * b + 2 * c + slope(t, response + c, rate, potency)) / 6;
    y[t] ~ normal(log(response), sigma);
  }
}
