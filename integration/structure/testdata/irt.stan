// Item response with two parameters an item.
data { int N; array[N] int success; int N_1; array[N] int J_1; int N_2; array[N] int J_2; }
parameters { real mu; real<lower=0> sa; real<lower=0> sb; vector[N_1] ability; vector[N_2] la; vector[N_2] b; }
model {
  ability ~ std_normal(); la ~ normal(0, sa); b ~ normal(mu, sb);
  success ~ bernoulli_logit(exp(la)[J_2] .* (ability[J_1] - b[J_2]));
}
