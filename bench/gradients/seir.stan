// An SEIR model with A age groups, at Stan's default tolerances.
functions {
  vector f(real t, vector x, vector b, real e, real c, matrix C) {
    int A = rows(b);
    vector[4 * A] d;
    for (a in 1 : A) {
      real infected = b[a] * x[a] * (C[a] * x[(2 * A + 1) : (3 * A)]);
      d[a] = -infected;
      d[A + a] = infected - e * x[A + a];
      d[2 * A + a] = e * x[A + a] - c * x[2 * A + a];
      d[3 * A + a] = c * x[2 * A + a];
    }
    return d;
  }
}
data {
  int A;
  int T;
  array[T] real ts;
  matrix[A, A] C;
  array[T, A] int y;
}
transformed data {
  vector[4 * A] x0 = append_row(append_row(rep_vector(0.998, A), rep_vector(0.001, 2 * A)), rep_vector(0, A));
}
parameters {
  vector[A] b;
  real e;
  real c;
}
model {
  array[T] vector[4 * A] x = ode_bdf(f, x0, 0, ts, 0.1 * exp(0.3 * b), 0.3 * exp(0.3 * e), 0.2 * exp(0.3 * c), C);
  b ~ std_normal();
  e ~ std_normal();
  c ~ std_normal();
  for (t in 1 : T)
    y[t] ~ neg_binomial_2(1 + 1000 * x[t, (2 * A + 1) : (3 * A)], 10);
}
