// The two-parameter logistic item response model, with hierarchical priors for the items.
data {
  int N, P, I;
  int<lower=0, upper=1> centred;
  array[N] int person, item, y;
}
parameters {
  real mu;
  real<lower=0> sd_difficulty, sd_discrimination;
  vector[P] ability;
  vector[I] u, v;
}
transformed parameters {
  vector[I] difficulty = centred ? u : mu + sd_difficulty * u;
  vector[I] log_discrimination = centred ? v : sd_discrimination * v;
}
model {
  mu ~ normal(0, 5);
  sd_difficulty ~ normal(0, 2.5);
  sd_discrimination ~ normal(0, 1);
  ability ~ std_normal();
  if (centred) {
    u ~ normal(mu, sd_difficulty);
    v ~ normal(0, sd_discrimination);
  } else {
    u ~ std_normal();
    v ~ std_normal();
  }
  vector[I] discrimination = exp(log_discrimination);
  y ~ bernoulli_logit(discrimination[item] .* (ability[person] - difficulty[item]));
}
