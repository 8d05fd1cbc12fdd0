// With 2 successes in 10 trials the posterior is Beta(3, 9), whose mean is 0.25.
data {
  int N;
  array[N] int y;
}
parameters {
  real<lower=0, upper=1> p;
}
model {
  y ~ bernoulli(p);
}
