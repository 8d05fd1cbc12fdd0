// Complex numbers, a case a line.
functions {
#include score.stanfunctions
real both(complex z) { return get_real(z) + 0.3 * get_imag(z); }
real both(complex_vector z) { return score(get_real(z)) + 0.3 * score(get_imag(z)); }
real both(complex_row_vector z) { return score(get_real(z)) + 0.3 * score(get_imag(z)); }
real both(complex_matrix z) { return score(get_real(z)) + 0.3 * score(get_imag(z)); }
real both(array[] complex z) { return score(get_real(z)) + 0.3 * score(get_imag(z)); }
complex folded(real x) { if (x > 0) return x; return to_complex(0, x); }
complex_vector zv(vector v, vector w) { return to_complex(v, w); }
complex_matrix zm(matrix x, matrix y) { return to_complex(x, y); }
}
data { int k; }
transformed data {
#include given.stan
}
parameters { vector[21] q; }
model {
#include values.stan
if (k == 1) target += both(exp(to_complex(a, b)) + 2 * exp(-2 * to_complex(s, -t)));
if (k == 2) target += both(log(to_complex(a, b)) + 2 * log(-2 * to_complex(s, -t)));
if (k == 3) target += both(log10(to_complex(a, b)) + 2 * log10(-2 * to_complex(s, -t)));
if (k == 4) target += both(sqrt(to_complex(a, b)) + 2 * sqrt(-2 * to_complex(s, -t)));
if (k == 5) target += both(sin(to_complex(a, b)) + 2 * sin(-2 * to_complex(s, -t)));
if (k == 6) target += both(cos(to_complex(a, b)) + 2 * cos(-2 * to_complex(s, -t)));
if (k == 7) target += both(tan(to_complex(a, b)) + 2 * tan(-2 * to_complex(s, -t)));
if (k == 8) target += both(sinh(to_complex(a, b)) + 2 * sinh(-2 * to_complex(s, -t)));
if (k == 9) target += both(cosh(to_complex(a, b)) + 2 * cosh(-2 * to_complex(s, -t)));
if (k == 10) target += both(tanh(to_complex(a, b)) + 2 * tanh(-2 * to_complex(s, -t)));
if (k == 11) target += both(asin(to_complex(a, b)) + 2 * asin(-2 * to_complex(s, -t)));
if (k == 12) target += both(acos(to_complex(a, b)) + 2 * acos(-2 * to_complex(s, -t)));
if (k == 13) target += both(atan(to_complex(a, b)) + 2 * atan(-2 * to_complex(s, -t)));
if (k == 14) target += both(asinh(to_complex(a, b)) + 2 * asinh(-2 * to_complex(s, -t)));
if (k == 15) target += both(acosh(to_complex(a, b)) + 2 * acosh(-2 * to_complex(s, -t)));
if (k == 16) target += both(atanh(to_complex(a, b)) + 2 * atanh(-2 * to_complex(s, -t)));
if (k == 17) target += both(conj(to_complex(a, b)) + 2 * conj(-2 * to_complex(s, -t)));
if (k == 18) target += both(proj(to_complex(a, b)) + 2 * proj(-2 * to_complex(s, -t)));
if (k == 19) target += both(to_complex(a, b) * to_complex(s, -t) - 2i / to_complex(a, b) + 1);
if (k == 20) target += both(to_complex(a, b) ^ to_complex(s, -t) + pow(to_complex(a, b), 2) + pow(s, to_complex(a, b)));
if (k == 21) target += both(polar(s, a) + to_complex() + to_complex(b));
if (k == 22) target += both(folded(a) + folded(b));
if (k == 23) target += both(a > 0 ? to_complex(a, b) : b);
if (k == 24) target += both(zv(v, w) .* zv(c, u) - zv(v, w) ./ zv(c, u) + to_complex(a, b));
if (k == 25) target += both(zm(A, L) * zv(v, w) + A * zv(v, w) + zm(A, L) * v);
if (k == 26) target += both(zv(v, w)' * zm(A, L) / to_complex(s, -t));
if (k == 27) target += both(zv(v, w) * zv(c, u)' - zm(A, L) * zm(C, A));
if (k == 28) target += both(zv(v, w)' / zm(A, L));
if (k == 29) target += both(zm(C, A) / zm(A, L));
if (k == 30) target += both(-zv(v, w) .^ to_complex(s, -t));
if (k == 31) target += both([to_complex(a, b), a, 1]);
if (k == 32) target += both([[to_complex(a, b), a], [2i, to_complex(s, -t)]]);
if (k == 33) target += both({to_complex(a, b), b, 3});
if (k == 34) target += both(zm(A, L)[2:3, 1]);
if (k == 35) target += both(zm(A, L)[2, 3] + zv(v, w)[level][1]);
if (k == 36) target += both(append_row(to_complex(a, b), zv(v, w)));
if (k == 37) target += both(append_col(zm(A, L), zv(v, w)));
if (k == 38) target += both(rep_matrix(zv(v, w), 2));
if (k == 39) target += both(rep_array(to_complex(a, b), 2));
if (k == 40) target += both(block(zm(A, L), 1, 2, 2, 2));
if (k == 41) target += both(reverse(head(zv(v, w), 2)));
if (k == 42) target += both(to_vector(zm(A, L)));
if (k == 43) target += both(to_matrix(to_array_1d(zm(A, L)), 3, 3));
if (k == 44) target += both(add_diag(zm(A, L), zv(v, w)));
if (k == 45) target += both(diag_pre_multiply(zv(v, w), zm(A, L)));
if (k == 46) target += both(diag_post_multiply(zm(A, L), zv(v, w)));
if (k == 47) target += both(diag_matrix(zv(v, w)));
if (k == 48) target += both(sum(zm(A, L)) + trace(zm(A, L)) + prod(zv(v, w)) + prod(zm(A, L)));
if (k == 49) target += both(cumulative_sum(zv(v, w)));
if (k == 50) target += both(dot_product(zv(v, w), zv(c, u)));
if (k == 51) target += both(dot_product(to_array_1d(zv(v, w)), to_array_1d(zv(c, u))));
if (k == 52) target += both(columns_dot_product(zm(A, L), zm(C, A)));
if (k == 53) target += both(rows_dot_product(zm(A, L), zm(C, A)));
if (k == 54) target += both(dot_self(zv(v, w)));
if (k == 55) target += both(columns_dot_self(zm(A, L)));
if (k == 56) target += both(rows_dot_self(zm(A, L)));
if (k == 57) target += both(symmetrize_from_lower_tri(zm(A, L)));
if (k == 58) target += both(fft(zv(v, w)));
if (k == 59) target += both(inv_fft(to_vector(append_row(append_col(zm(A, L), zm(C, A)), append_col(zm(C, A), zm(A, L))))));
if (k == 60) target += both(fft(append_row(to_vector(zm(A, L)), head(to_vector(zm(C, A)), 8))));
if (k == 61) target += both(fft2(zm(A, L)[:, 1:2]));
if (k == 62) target += both(inv_fft2(zm(A, L)));
if (k == 63) target += both(eigenvalues(zm(A, L)));
if (k == 64) target += abs(to_complex(a, b)) + 2 * arg(to_complex(a, b)) + 3 * norm(to_complex(s, -t)) + score(abs(zv(v, w))) + (to_complex(a, b) == to_complex(a, b)) + 2 * (to_complex(a, b) != a) + rows(zm(A, L)) + num_elements(zm(A, L));
if (k == 65) { complex_vector[3] z = v; z[2] = a; z[3] *= to_complex(s, -t); for (i in 1:3) z[i] += i * 1i; target += both(z); }
if (k == 66) { complex z = 0.5; for (i in 1:30) z = 0.3 * z * to_complex(a, b) + 1i; target += both(z); }
if (k == 67) { complex z = 0; for (each in to_array_1d(zm(A, L))) z = z / 2 + each; target += both(z); }
if (k == 68) { tuple(complex, real) both_kinds = (a, b); array[2] tuple(complex_vector[3], int) l; l[2] = (zv(v, w), 1); target += both(both_kinds.1) + both(l[2].1); }
if (k == 69) target += score(sort_asc(abs(eigenvalues(A)))) + score(sort_asc(get_imag(eigenvalues(A))));
if (k == 70) target += max(get_real(eigenvalues([[0, s, t], [p, 0, 0], [0, u[1], 0]])));
if (k == 71) target += score(abs(eigenvectors(zm(A, L))));
if (k == 72) { tuple(complex_matrix[3, 3], complex_matrix[3, 3]) ut = complex_schur_decompose(zm(A, L)); target += both(ut.1 * ut.2 * conj(ut.1')) + abs(ut.2[3, 1] + 1); }
}
