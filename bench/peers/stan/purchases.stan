// Brand loyalty (Guadagni and Little 1983): a recursion for each customer, of whom a few make most purchases.
data {
  int N;
  int S;
  array[S] int counts;
  array[N] int<lower=0, upper=1> y;
}
parameters {
  vector[2] beta;
  real<lower=0> tau;
  real<lower=0, upper=1> decay;
  vector[S] z;
}
model {
  int at = 1;
  beta ~ normal(0, 2);
  tau ~ std_normal();
  z ~ std_normal();
  for (s in 1:S) {
    real loyalty = 0;
    for (t in 1:counts[s]) {
      y[at] ~ bernoulli_logit(beta[1] + tau * z[s] + beta[2] * loyalty);
      loyalty = decay * loyalty + (1 - decay) * y[at];
      at += 1;
    }
  }
}
