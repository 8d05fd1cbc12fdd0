// Functions that few programs have, a case a line.
functions {
#include score.stanfunctions
vector residual(real time, vector y, vector slope, real rate) { return [slope[1] + rate * y[1] * y[2], y[1] + y[2] - 1 - 0.1 * time]'; }
real counts(vector theta, array[] int n, real level) { return poisson_log_lpmf(n | theta + level); }
matrix scaled(real scale, matrix m) { return scale * m; }
}
data { int k; }
transformed data {
#include given.stan
}
parameters { vector[21] q; }
model {
#include values.stan
if (k == 1) target += hypergeometric_2F1(a, s, t, 0.8 * p);
if (k == 2) target += hypergeometric_2F1(s, b, t + 1, -p);
if (k == 3) target += hypergeometric_3F2(w, [s, t], p / 2);
if (k == 4) target += hypergeometric_pFq([s]', w, a);
if (k == 5) target += lkj_cov_lpdf(S | v, w, s);
if (k == 6) target += wiener_lpdf(w + 0.2 | w, 0.2 * u, u, v, w);
if (k == 7) target += wiener_lpdf(r + 0.2 | s, 0.2 * p, p, a, t, 1e-10);
if (k == 8) target += wiener_lpdf(r + 0.5 | s, 0.2 * p, p, a, t, 0.1 * u[1], 0.2 * u[2], 1e-8);
if (k == 9) target += wiener_lpdf(0.6 | s, 0.2 * p, p, a, t, 0.1 * u[1], 0.7, 1e-8);
if (k == 10) target += wiener_lcdf_unnorm(r + 0.2, s, 0.2 * p, p, a, 1e-10);
if (k == 11) target += wiener_lccdf_unnorm(0.5, s, 0.2 * p, p, a, 1e-10);
if (k == 12) target += wiener_lcdf_unnorm(r + 0.5, s, 0.2 * p, p, a, t, 0.1 * u[1], 0.2 * u[2], 1e-7);
if (k == 13) target += von_mises_lccdf(v | b, w);
if (k == 14) target += beta_neg_binomial_lccdf(n | s, t + 2, w);
if (k == 15) target += score(dae_tol(residual, [0.4, 0.6]', [-0.24 * s, 0.24 * s + 0.1]', 0, {0.5, 1.0}, 1e-9, 1e-9, 100000, s));
if (k == 16) target += laplace_marginal(counts, (n, a), 1, scaled, (s, dS));
}
