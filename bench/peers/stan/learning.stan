// Reinforcement learning by the delta rule: a sequential loop over trials inside a loop over subjects.
data {
  int N;
  int T;
  array[N] int trials;
  array[N, T] int<lower=1, upper=2> y;
  array[N, T] real reward;
}
parameters {
  vector[2] mu;
  vector<lower=0>[2] tau;
  matrix[N, 2] z;
}
model {
  mu ~ std_normal();
  tau ~ normal(0, 0.5);
  to_vector(z) ~ std_normal();
  for (s in 1:N) {
    real rate = inv_logit(mu[1] + tau[1] * z[s, 1]);
    real sharpness = exp(mu[2] + tau[2] * z[s, 2]);
    vector[2] q = rep_vector(0, 2);
    for (t in 1:trials[s]) {
      y[s, t] ~ categorical_logit(sharpness * q);
      q[y[s, t]] += rate * (reward[s, t] - q[y[s, t]]);
    }
  }
}
