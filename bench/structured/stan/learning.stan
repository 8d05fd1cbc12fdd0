// Reinforcement learning by N subjects in T trials, with separate learning rates for gains and losses.
data {
  int N, T;
  array[N, T] int choice;
  array[N, T] real reward;
}
parameters {
  vector[3] mu;
  vector<lower=0>[3] s;
  vector[N] za, zb, zt;
}
transformed parameters {
  vector[N] up = Phi_approx(mu[1] + s[1] * za);
  vector[N] down = Phi_approx(mu[2] + s[2] * zb);
  vector[N] tau = 10 * Phi_approx(mu[3] + s[3] * zt);
}
model {
  mu ~ std_normal();
  s ~ normal(0, 0.5);
  za ~ std_normal();
  zb ~ std_normal();
  zt ~ std_normal();
  for (i in 1:N) {
    vector[2] q = rep_vector(0, 2);
    for (t in 1:T) {
      choice[i, t] ~ categorical_logit(tau[i] * q);
      real e = reward[i, t] - q[choice[i, t]];
      q[choice[i, t]] += (reward[i, t] > 0 ? up[i] : down[i]) * e;
    }
  }
}
