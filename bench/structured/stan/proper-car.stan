// Binomial counts with a centred proper CAR field, whose precision is (D - rho W) / sigma^2.
data {
  int<lower=1> N, E;
  array[E] int<lower=1, upper=N> node1, node2;
  vector[N] degree;
  vector[N] eigenvalues;  // of D^(-1/2) W D^(-1/2), which give the determinant
  vector[N] x;
  array[N] int<lower=0> trials, y;
}
parameters {
  real alpha, beta;
  real<lower=0> sigma;
  real<lower=0, upper=1> rho;
  vector[N] phi;
}
model {
  real quadratic = dot_product(degree, square(phi)) - 2 * rho * dot_product(phi[node1], phi[node2]);
  target += 0.5 * sum(log1m(rho * eigenvalues)) - N * log(sigma) - 0.5 * quadratic / square(sigma);
  alpha ~ normal(0, 5);
  beta ~ normal(0, 5);
  sigma ~ normal(0, 2);
  y ~ binomial_logit(trials, alpha + beta * x + phi);
}
