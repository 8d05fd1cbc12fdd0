// Parameters of all types: chains move the same numbers as Stan's, so the gradient is the same.
functions {
#include score.stanfunctions
real above_jacobian(real x) { jacobian += x; return exp(x); }
}
data { int k; }
parameters {
  real<lower=1> a;
  real<upper=a> b;
  vector<lower=b, upper=a + 1>[2] c;
  vector<lower=[0, negative_infinity(), -1, negative_infinity()]', upper=[positive_infinity(), 2, 1, positive_infinity()]'>[4] some;
  matrix<offset=b, multiplier=a>[2, 3] moved;
  ordered[3] o;
  positive_ordered[3] po;
  array[2] simplex[3] s;
  simplex[1] one;
  unit_vector[3] u;
  sum_to_zero_vector[4] z;
  sum_to_zero_matrix[3, 4] Z;
  cholesky_factor_corr[4] LC;
  corr_matrix[4] R;
  cov_matrix[3] S;
  cholesky_factor_cov[3] L;
  cholesky_factor_cov[4, 2] tall;
  row_stochastic_matrix[2, 3] rs;
  column_stochastic_matrix[3, 2] cs;
  array[2] tuple(real<lower=0>, simplex[3]) pairs;
  real raw;
  vector[2] free;
}
transformed parameters {
  real<lower=0> by_hand = above_jacobian(raw) + upper_bound_jacobian(raw, 50);
  simplex[3] made = simplex_jacobian(free);
}
model {
if (k == 1) target += a + b + score(c) + score(some) + score(moved) + score(o) + score(po) + score(s) + score(one) + score(u) + score(z) + score(Z) + score(LC) + score(R) + score(S) + score(L) + score(tall) + score(rs) + score(cs) + pairs[1].1 + score(pairs[2].2) + by_hand + score(made);
}
