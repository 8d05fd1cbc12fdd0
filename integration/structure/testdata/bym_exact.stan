// BYM2 with an exact sum-to-zero constraint.
data { int N; array[N] int success; int N_1; array[N] int J_1; int Nedges; array[Nedges] int edges1; array[Nedges] int edges2; }
parameters { real b0; real<lower=0> sigma; real<lower=0, upper=1> rho; sum_to_zero_vector[N_1] phi; vector[N_1] v; }
model {
  vector[N_1] effect = sigma * (sqrt(rho) * phi + sqrt(1 - rho) * v);
  success ~ poisson_log(b0 + effect[J_1]);
  target += -0.5 * dot_self(phi[edges1] - phi[edges2]);
  v ~ std_normal();
}
