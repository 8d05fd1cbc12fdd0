// A local linear trend with a fixed effect for each month, non-centred.
data {
  int<lower=2> T;
  vector[T] y;
  array[T] int<lower=1, upper=12> month;
}
parameters {
  real<lower=0> sd_level, sd_slope, sigma;
  real first_level, first_slope;
  sum_to_zero_vector[12] season;
  vector[T - 1] z_level, z_slope;
}
transformed parameters {
  vector[T] level, slope;
  level[1] = first_level;
  slope[1] = first_slope;
  for (t in 2:T) {
    level[t] = level[t - 1] + slope[t - 1] + sd_level * z_level[t - 1];
    slope[t] = slope[t - 1] + sd_slope * z_slope[t - 1];
  }
}
model {
  sd_level ~ normal(0, 0.1);
  sd_slope ~ normal(0, 0.01);
  sigma ~ normal(0, 0.2);
  first_level ~ normal(7, 1);
  first_slope ~ normal(0, 0.05);
  season ~ normal(0, 0.3);
  z_level ~ std_normal();
  z_slope ~ std_normal();
  y ~ normal(level + season[month], sigma);
}
