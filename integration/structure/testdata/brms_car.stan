// A proper conditional autoregression, in the style of brms.
functions {
  real sparse_car_lpdf(vector phi, real car, real sdcar, int Nloc, int Nedges, array[] int edges1, array[] int edges2) {
    row_vector[Nloc] phit_D = 4 * phi';
    row_vector[Nloc] phit_W = rep_row_vector(0, Nloc);
    for (i in 1:Nedges) {
      phit_W[edges1[i]] = phit_W[edges1[i]] + phi[edges2[i]];
      phit_W[edges2[i]] = phit_W[edges2[i]] + phi[edges1[i]];
    }
    return -Nloc * log(sdcar) - 0.5 * inv_square(sdcar) * (phit_D * phi - car * (phit_W * phi));
  }
}
data {
  int N; array[N] int success; int N_1; array[N] int J_1;
  int Nedges; array[Nedges] int edges1; array[Nedges] int edges2;
}
parameters { real Intercept; real<lower=0> sdcar; real<lower=0, upper=1> car; vector[N_1] rcar; }
model {
  vector[N] mu = rep_vector(Intercept, N);
  for (n in 1:N) mu[n] += rcar[J_1[n]];
  target += poisson_log_lpmf(success | mu);
  target += sparse_car_lpdf(rcar | car, sdcar, N_1, Nedges, edges1, edges2);
}
