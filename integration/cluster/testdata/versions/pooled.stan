data { int J; vector[J] y; vector[J] sigma; }
parameters { real mu; }
model { mu ~ normal(0, 5); y ~ normal(mu, sigma); }
generated quantities { real next = normal_rng(mu, 1); }
