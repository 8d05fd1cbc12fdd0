// A renewal equation in M regions over T days, observed after a delay. loops.c has the same model.
data {
  int<lower=1> M;
  int<lower=1> T;
  vector[T] w;  // generation interval, longest lag first
  vector[T] f;  // reporting delay, longest lag first
  array[M, T] int y;
}
parameters {
  vector[M] a;
  vector[M] r;
}
model {
  a ~ std_normal();
  r ~ std_normal();
  for (m in 1:M) {
    vector[T] I;
    vector[T] E;
    I[1] = 500 * exp(a[m]);
    E[1] = 0;
    for (t in 2:T) I[t] = exp(0.01 * r[m]) * dot_product(head(I, t - 1), tail(w, t - 1));
    for (t in 2:T) E[t] = dot_product(head(I, t - 1), tail(f, t - 1));
    y[m] ~ poisson(1 + E);
  }
}
