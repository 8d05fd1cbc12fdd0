// Poisson counts by area and period: an intrinsic CAR field, a random walk in time, and as their interaction a
// stationary AR(1) series for each area. The counts are ordered by period. `centred` applies to the interaction.
data {
  int N, E, T;
  int<lower=0, upper=1> centred;
  array[E] int node1, node2;
  real scaling;
  vector[N] log_expected;
  array[N * T] int y;
}
parameters {
  real alpha;
  real<lower=-1, upper=1> rho;
  real<lower=0> sd_space, sd_time, sd_interaction;
  sum_to_zero_vector[N] phi;
  sum_to_zero_vector[T] walk;
  matrix[N, T] u;
}
transformed parameters {
  vector[N] space = sd_space / sqrt(scaling) * phi;
  vector[T] trend = sd_time * walk;
  matrix[N, T] interaction = u;
  if (!centred) {
    interaction[, 1] = sd_interaction / sqrt(1 - square(rho)) * u[, 1];
    for (t in 2:T) interaction[, t] = rho * interaction[, t - 1] + sd_interaction * u[, t];
  }
}
model {
  alpha ~ normal(0, 5);
  sd_space ~ normal(0, 1);
  sd_time ~ normal(0, 1);
  sd_interaction ~ normal(0, 1);
  target += -0.5 * dot_self(phi[node1] - phi[node2]);
  target += -0.5 * dot_self(tail(walk, T - 1) - head(walk, T - 1));
  if (centred) {
    u[, 1] ~ normal(0, sd_interaction / sqrt(1 - square(rho)));
    to_vector(u[, 2:T]) ~ normal(rho * to_vector(u[, 1:T - 1]), sd_interaction);
  } else {
    to_vector(u) ~ std_normal();
  }
  y ~ poisson_log(to_vector(rep_matrix(log_expected + alpha + space, T) + rep_matrix(trend', N) + interaction));
}
