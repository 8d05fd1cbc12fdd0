// Linear algebra, functions of functions, and statements, a case a line.
functions {
#include score.stanfunctions
real bump(real y, real yc, array[] real theta, array[] real xr, array[] int xi) { return exp(-theta[1] * square(y - theta[2])); }
vector balance(vector y, real s, real t) { return [y[1] ^ 3 + y[1] - s, y[2] * (1 + y[1]) - t]'; }
vector decay(real time, vector y, real rate, array[] int at) { return [-rate * y[at[2]], y[1] - time * y[at[1]]]'; }
real spread_lpdf(vector y, real mu, real sigma) { return normal_lupdf(y | mu, sigma); }
real spread_lpdf(real y, real mu, real sigma) { return normal_lupdf(y | mu, sigma); }
real spread_lcdf(real y, real mu, real sigma) { return normal_lcdf(y | mu, sigma); }
real spread_lccdf(real y, real mu, real sigma) { return normal_lccdf(y | mu, sigma); }
real first_above(vector y, real limit) { for (i in 1:rows(y)) if (y[i] > limit) return i * y[i]; return -sum(y); }
real guarded(real y) { if (y > -50) return 2 * y; else reject("too small"); }
real power(real y, int n) { return n == 0 ? 1 : y * power(y, n - 1); }
real which(real y, real z) { return 1; }
real which(real y, int z) { return 2; }
tuple(real, vector) pair(vector y) { return (sum(y), y + 1); }
real part_lpdf(array[] real y, int from, int to, real s) { return normal_lupdf(y | 0, s); }
}
data { int k; }
transformed data {
#include given.stan
}
parameters { vector[21] q; }
model {
#include values.stan
if (k == 1) target += score(cholesky_decompose(S));
if (k == 2) target += score(inverse(A));
if (k == 3) target += score(inverse_spd(S));
if (k == 4) target += score(chol2inv(L));
if (k == 5) target += score(mdivide_left_spd(S, v));
if (k == 6) target += score(mdivide_right_spd(v', S));
if (k == 7) target += score(mdivide_left_tri_low(L, B));
if (k == 8) target += score(mdivide_right_tri_low(v', L));
if (k == 9) target += score(determinant(A));
if (k == 10) target += score(determinant(A[{2, 1, 3}]));
if (k == 11) target += score(log_determinant(A));
if (k == 12) target += score(log_determinant_spd(S));
if (k == 13) target += score(inverse([[0, s], [t, 0]]));
if (k == 14) target += score(generalized_inverse(B));
if (k == 15) target += score(eigenvalues_sym(S));
if (k == 16) target += score(square(eigenvectors_sym(S)));
if (k == 17) target += score(singular_values(B));
if (k == 18) target += score(square(svd_U(B)));
if (k == 19) target += score(svd_U(B) * svd_V(B)');
if (k == 20) target += score(qr_thin_Q(B));
if (k == 21) target += score(qr_thin_R(B));
if (k == 22) target += score(qr_Q(dX));
if (k == 23) target += score(qr_R(dX));
if (k == 24) target += score(qr_thin_R(dX'));
if (k == 25) target += score(matrix_exp(3 * A));
if (k == 26) target += score(scale_matrix_exp_multiply(0.7, A, B));
if (k == 27) target += score(csr_matrix_times_vector(3, 3, v, {1, 3, 2}, {1, 3, 3, 4}, w));
if (k == 28) target += score(csr_to_dense_matrix(3, 3, dv, {1, 3, 2}, {1, 3, 3, 4}));
if (k == 29) target += score(csr_extract_w(dL));
if (k == 30) target += score(csr_extract_v(dL));
if (k == 31) target += score(csr_extract_u(dL));
if (k == 32) target += score(gp_exp_quad_cov(x, s, t));
if (k == 33) target += score(gp_exp_quad_cov({v, w}, {dv, dw, dp}, s, to_array_1d(w)));
if (k == 34) target += score(gp_exponential_cov({dv, dw, dp}, s, t));
if (k == 35) target += score(gp_matern32_cov(to_array_1d(dv), s, t));
if (k == 36) target += score(gp_matern52_cov({dv, dw, dp}, s, t));
if (k == 37) target += score(gp_periodic_cov(to_array_1d(dv), s, t, r));
if (k == 38) target += score(gp_dot_prod_cov({v, w}, s));
if (k == 39) target += score(hmm_marginal(B', [[p, 1 - p], [0.3, 0.7]], [0.4, 0.6]'));
if (k == 40) target += score(hmm_hidden_state_prob(dX', [[0.2, 0.8], [0.3, 0.7]], [0.4, 0.6]'));
if (k == 41) target += score(integrate_1d(bump, 0, s, {t, a}, no_reals, no_ints, 1e-10));
if (k == 42) target += score(integrate_1d(bump, a, positive_infinity(), {t, a}, no_reals, no_ints, 1e-10));
if (k == 43) target += score(integrate_1d(bump, negative_infinity(), positive_infinity(), {t, a}, no_reals, no_ints, 1e-10));
if (k == 44) target += score(solve_newton_tol(balance, [1, 1]', 1e-13, 1e-12, 200, s, t));
if (k == 45) target += score(ode_rk45_tol(decay, w[1:2], 0, {0.5, 1.5}, 1e-12, 1e-12, 100000, s, level));
if (k == 46) target += score(lower_bound_constrain(v, a));
if (k == 47) target += score(lower_upper_bound_unconstrain(u, -s, 1));
if (k == 48) target += score(simplex_constrain(v));
if (k == 49) target += score(simplex_unconstrain(u));
if (k == 50) target += score(sum_to_zero_constrain(v));
if (k == 51) target += score(ordered_constrain(v));
if (k == 52) target += score(cov_matrix_constrain(q[1:6], 3));
if (k == 53) target += score(cholesky_factor_corr_unconstrain(C));
if (k == 54) { vector[3] m; for (i in 1:3) { if (v[i] > 0) m[i] = w[i]; else m[i] = -a; } target += score(m); }
if (k == 55) { real m = b; for (i in 1:3) { if (v[i] > 0) m = w[i]; target += m * i; } }
if (k == 56) { real m = 0; for (i in 1:3) if (v[i] > 0) m += log(v[i]); target += m; }
if (k == 57) for (i in 1:4) 1 ~ bernoulli(p);
if (k == 58) for (i in 1:3) 1.5 ~ normal(a, s) T[dv[i], ];
if (k == 59) if (a > 0) target += normal_lpdf(dv | 0, 2); else dv ~ normal(b, 3);
if (k == 60) target += log_mix(p, normal_lupdf(0.3 | a, 2), normal_lupdf(0.3 | 0, 3));
if (k == 61) { real two = 2; dv ~ normal(a, two); }
if (k == 62) { target += spread_lpdf(dv | a, 2); dv ~ spread(b, 3); }
if (k == 63) dv[1] ~ spread(a, 2) T[-1, 2];
if (k == 64) { vector[3] m = w; for (i in 1:2) m[{1, 1, 3}] += v * i; target += score(m); }
if (k == 65) { int at = 1; for (i in 1:3) { target += i * sum(segment(q, at, level[i])); at += level[i]; } }
if (k == 66) { vector[6] m; int at = 0; for (i in 1:3) for (j in 1:i) { at += 1; m[at] = v[i] * w[j]; } target += score(m); }
if (k == 67) for (y in {v, w}) target += y[1:2]' * y[2:3];
if (k == 68) for (y in B) target += y * target();
if (k == 69) for (i in 1:3) { if (v[i] > 0) break; target += w[i]; }
if (k == 70) for (i in 1:3) { if (v[i] > 0) continue; target += w[i]; }
if (k == 71) target += score(first_above(v, 0));
if (k == 72) target += score(guarded(a));
if (k == 73) target += score(power(a, 4));
if (k == 74) target += score(which(1, 2) + which(1.5, 2) * 10);
if (k == 75) { array[3] tuple(real, vector[2]) y; for (i in 1:3) { y[i].1 = v[i]; y[i].2[1] = w[i]; y[i].2[2] = a; } y[2] = y[3]; for (z in y) target += z.1 * score(z.2); }
if (k == 76) { real y; vector[3] z; tuple(real, vector[3]) both = pair(v); for (i in 1:2) both = pair(both.2 * i); (y, z) = both; target += y + score(z); }
if (k == 77) target += reduce_sum(part_lupdf, x, 1, s);
if (k == 78) { vector[rows(v) + 1] m = append_row(v, 1); m[2:4] = m[1:3]; target += score(m); }
}
