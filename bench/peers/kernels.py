"""Samples the same posteriors with drey's kernels and with those of NumPyro and BlackJAX, and prints a table of docs/benchmarks.md.

    go build -o bin/kernels ./bench/cmd/kernels && taskset -c 0 python bench/peers/kernels.py bin/kernels [KERNEL...]

It needs numpyro, blackjax and arviz. Effective draws are the least bulk ones of any element, by ArviZ for both; evaluations are those of sampling.
Seconds are of the processor. Loop against loop: both have compiled and warmed up ahead, keep their draws in memory, and take turns; the quickest run of each counts.
Whole against whole: drey's program, with its files and its summary, against the peer's compiling and its loop for as many effective draws.
Under smc and laps all that is done counts, and effective draws are from how far the means of groups of draws differ.
"""

import functools
import io
import json
import resource
import subprocess
import sys
import tempfile
import time
import timeit
from collections.abc import Callable
from typing import Any, NamedTuple

import arviz_stats.base
import blackjax
import jax
import jax.numpy as jnp
import numpy as np
import numpyro
import numpyro.distributions as dist
import optax
from blackjax.adaptation.laps import laps
from blackjax.mcmc import adjusted_mclmc_dynamic
from numpyro import infer

from manual import print_table

numpyro.enable_x64()
KEY = jax.random.key(1)
WARMUP, GROUPS, ROUNDS, TRIALS = 1000, 32, 7, 3
Y, SIGMA = np.array([28.0, 8, -3, 7, -1, 1, 18, 12]), np.array([15.0, 10, 16, 11, 9, 11, 10, 18])
Array = Any
Model = Callable[[Callable[[Array], None]], None]


class Result(NamedTuple):
    draws: Array  # [chain, draw, element]
    evaluations: float
    loop: Callable[[], float]  # runs it TRIALS times, and returns the least seconds
    besides: float  # seconds of all else that counts


def ten(seen: Callable[[Array], None]) -> None:
    x = numpyro.sample("x", dist.Normal().expand([10]))
    seen(x)
    numpyro.sample("obs", dist.Normal(x, 1.0), obs=jnp.ones(10))


def mixture(seen: Callable[[Array], None]) -> None:
    c = numpyro.sample("c", dist.Categorical(jnp.array([0.15, 0.3, 0.3, 0.25])))
    seen(c + numpyro.sample("x", dist.Normal(jnp.array([-2.0, 0, 2, 4])[c], 0.5)))


def two(seen: Callable[[Array], None]) -> None:
    total = numpyro.sample("x", dist.Normal(0.0, 2.0)) + numpyro.sample("y", dist.Normal(0.0, 2.0))
    seen(total)
    numpyro.sample("obs", dist.Normal(total, 1.0), obs=1.0)


def x_given_y(rng_key: Array, gibbs_sites: Any, hmc_sites: Any) -> dict[str, Array]:
    return {"x": dist.Normal(0.8 * (1 - hmc_sites["y"]), jnp.sqrt(0.8)).sample(rng_key)}


def schools_prior(u: Array) -> Array:
    """Of mu, log tau and the eight z."""
    return -0.5 * (u[0] / 5) ** 2 + u[1] - jnp.log1p(jnp.exp(2 * u[1]) / 25) - 0.5 * jnp.sum(u[2:] ** 2)


def schools_likelihood(u: Array) -> Array:
    return -0.5 * jnp.sum(((Y - u[0] - jnp.exp(u[1]) * u[2:]) / SIGMA) ** 2)


def schools(u: Array) -> Array:
    return schools_prior(u) + schools_likelihood(u)


def constrained(u: Array) -> Array:
    return jnp.asarray(u).at[..., 1].set(jnp.exp(u[..., 1]))


def timed(f: Callable[[Any], Any], x: Any) -> tuple[Any, tuple[Callable[[], float], float]]:
    """Returns f(x), what times it, and the seconds of compiling it."""
    began = time.process_time()
    compiled = jax.jit(f).lower(x).compile()
    compiling = time.process_time() - began
    return compiled(x), (lambda: min(timeit.repeat(lambda: jax.block_until_ready(compiled(x)), timer=time.process_time, repeat=TRIALS, number=1)), compiling)


def of_numpyro(model: Model, make: Callable[[Any], Any], draws: int, thin: int, walkers: int = 0) -> Result:
    """Evaluations are counted in a short run of the same kernel, whose model tells of each."""
    calls: list[None] = []

    def loop(kernel: Any, n: int, each: int) -> Callable[[Any], Any]:
        def draw(state: Any, _: None) -> tuple[Any, Any]:
            state = jax.lax.fori_loop(0, each, lambda _, s: kernel.sample(s, (), {}), state)
            return state, state.z

        return lambda state: jax.lax.scan(draw, state, None, length=n)

    key = jax.random.split(KEY, walkers) if walkers else KEY
    quiet, telling = make(lambda: model(lambda _: None)), make(lambda: model(lambda x: jax.debug.callback(lambda _: calls.append(None), x)))
    telling.init(key, WARMUP, None, (), {})
    state, _ = jax.jit(loop(quiet, WARMUP, thin))(quiet.init(key, WARMUP, None, (), {}))
    (_, z), seconds = timed(loop(quiet, draws, thin), state)
    calls.clear()
    short = max(100, draws // 100)
    jax.block_until_ready(jax.jit(loop(telling, 1, short))(state))
    jax.effects_barrier()
    x = np.concatenate([np.reshape(v, (draws, walkers or 1, -1)) for v in z.values()], axis=-1)
    return Result(x.swapaxes(0, 1), len(calls) / short * draws * thin, *seconds)


def of_blackjax(step: Callable[[Array, Any], Any], state: Any, draws: int, count: Callable[[Any], Array], thin: int = 1) -> Result:
    def one(state: Any, key: Array) -> tuple[Any, Array]:
        state, info = step(key, state)
        return state, jnp.sum(count(info))

    def draw(state: Any, key: Array) -> tuple[Any, Any]:
        state, counts = jax.lax.scan(one, state, jax.random.split(key, thin))
        return state, (state.position, counts.sum())

    (_, (x, counts)), seconds = timed(lambda s: jax.lax.scan(draw, s, jax.random.split(KEY, draws)), state)
    return Result(np.reshape(x, (draws, -1, x.shape[-1])).swapaxes(0, 1), float(counts.sum()), *seconds)


@functools.cache
def aies() -> Result:
    return of_numpyro(ten, lambda m: infer.AIES(m, randomize_split=False), 2000, 10, 40)


@functools.cache
def ess() -> Result:
    return of_numpyro(ten, lambda m: infer.ESS(m, randomize_split=False), 1000, 5, 40)


def elliptical() -> Result:
    kernel = blackjax.elliptical_slice(lambda x: -0.5 * jnp.sum((x - 1) ** 2), mean=jnp.zeros(10), cov=jnp.ones(10))
    return of_blackjax(kernel.step, kernel.init(jnp.full(10, 0.5)), 10_000, lambda info: info.subiter, 20)


def mams() -> Result:
    kernel = adjusted_mclmc_dynamic.build_kernel(adjusted_mclmc_dynamic.make_random_trajectory_length_fn(True))
    state = adjusted_mclmc_dynamic.init(jnp.full(10, 0.1), schools, KEY)
    state, found, _ = blackjax.adjusted_mclmc_find_L_and_step_size(kernel, schools, 5 * WARMUP, state, KEY, 0.9, frac_tune3=0.1)

    def step(key: Array, state: Any) -> Any:
        steps = (found.L / found.step_size,)
        return kernel(key, state, schools, found.step_size, inverse_mass_matrix=found.inverse_mass_matrix, integration_steps_params=steps)

    r = of_blackjax(step, state, 50_000, lambda info: 2 * info.num_integration_steps, 2)
    return r._replace(draws=constrained(r.draws))


@functools.cache
def chees() -> Result:
    warmup = blackjax.chees_adaptation(schools, 64, mass_matrix_estimation="diagonal")
    (states, found), _ = warmup.run(KEY, jax.random.uniform(KEY, (64, 10), minval=-2, maxval=2), 0.1, optax.adam(0.025, b1=0, b2=0.95), WARMUP, max_sampling_steps=4000)
    step = jax.vmap(blackjax.dynamic_hmc(schools, **found).step)
    r = of_blackjax(lambda key, s: step(jax.random.split(key, 64), s), states, 1000, lambda info: info.num_integration_steps, 3)
    return r._replace(draws=constrained(r.draws))


@functools.cache
def smc() -> Result:
    """From the prior; the moves are set by hand, to the prior's scales."""
    particles, moves, steps = 1000, 5, 5
    settings = blackjax.smc.extend_params({"step_size": 0.4, "inverse_mass_matrix": jnp.array([25.0] + [1.0] * 9), "num_integration_steps": steps})
    kernel = blackjax.adaptive_tempered_smc(
        schools_prior, schools_likelihood, blackjax.hmc.build_kernel(), blackjax.hmc.init, settings, blackjax.smc.resampling.systematic, 0.5, num_mcmc_steps=moves
    )

    def one(key: Array) -> tuple[Array, Array]:
        a, b, c = jax.random.split(key, 3)
        u = (jax.random.normal(a, (particles, 10)) * jnp.array([5.0] + [1.0] * 9)).at[:, 1].set(jnp.log(5 * jnp.abs(jax.random.cauchy(b, (particles,)))))
        stages, state = jax.lax.while_loop(lambda s: s[1].tempering_param < 1, lambda s: (s[0] + 1, kernel.step(jax.random.fold_in(c, s[0]), s[1])[0]), (0, kernel.init(u)))
        return state.particles[blackjax.smc.resampling.systematic(key, state.weights, particles)], stages

    (x, stages), seconds = timed(lambda keys: jax.lax.map(one, keys), jax.random.split(KEY, GROUPS))
    return Result(constrained(x), float(stages.sum()) * particles * (moves * steps + 2), *seconds)


def of_laps() -> Result:
    """At most 500 gradients without a choice and 300 with, as asked for here. It compiles as it runs: a run of few chains is taken off."""

    def run(chains: int) -> tuple[Array, float, float]:
        began = time.process_time()
        mesh = jax.sharding.Mesh(jax.devices()[:1], "chains")
        info, _, _, state = laps(schools, lambda key: jax.random.uniform(key, (10,), minval=-2, maxval=2), 10, 500, 300, chains, mesh, KEY)
        x = constrained(state.position).reshape(GROUPS, -1, 10).block_until_ready()
        return x, chains * (len(info["phase_1"]["L"]) + 300), time.process_time() - began

    run(GROUPS)
    (_, _, few), (x, evaluations, many) = run(2 * GROUPS), run(1024)
    return Result(x, evaluations, lambda: many - few, few)


def of_drey(program: str, model: str, flags: str, directory: str) -> Result:
    def output(*words: str) -> str:
        return subprocess.run([program, model, *words], check=True, capture_output=True, text=True).stdout

    def loop() -> float:
        took = json.loads(output("loop", directory))
        return float(took["all"] - took["warmup"] * (not grouped))

    grouped, began = flags.split()[1] in GROUPED, sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    told = json.loads(output("run", "--seed", "1", "--engine", "wasm", "--json", "--quiet", "--out", directory, *flags.split()))
    seconds = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - began
    x = np.loadtxt(io.StringIO(output("export", directory, "--format", "csv")), delimiter=",", skiprows=1)[:, 2:].reshape(told["chains"], told["draws"], -1)
    return Result(x, told["leapfrogs"] + told["warmup_leapfrogs"] * grouped, loop, seconds - loop())


def effective(kernel: str, x: Array) -> float:
    x = np.asarray(x)
    if kernel.split()[0] in GROUPED:  # the mean over the elements, since each one's estimate is good to a quarter
        groups = x.reshape(GROUPS, -1, x.shape[-1])
        return float(GROUPS / np.mean(groups.mean(axis=1).var(axis=0, ddof=1) / groups.var(axis=(0, 1))))
    return float(min(arviz_stats.base.array_stats.ess(x[..., i], method="bulk") for i in range(x.shape[-1])))


GROUPED = ("smc", "laps")
ONE = "--chains 1 --draws 50000 --thin"
# Name, peer, model, drey's flags after --kernel, and the peer's run.
CASES: list[tuple[str, str, str, str, Callable[[], Result]]] = [
    ("barker", "NumPyro", "ten", f"barker {ONE} 10", lambda: of_numpyro(ten, infer.BarkerMH, 10_000, 10)),
    ("sa", "NumPyro", "ten", f"sa {ONE} 1", lambda: of_numpyro(ten, lambda m: infer.SA(m, adapt_state_size=40), 8000, 10)),
    ("aies", "NumPyro", "ten", f"aies {ONE} 1", aies),
    ("aies --move differential", "NumPyro", "ten", f"aies {ONE} 1 --move differential", aies),  # the peer's own move
    ("ess", "NumPyro", "ten", f"ess {ONE} 1", ess),
    ("ess --direction differential", "NumPyro", "ten", f"ess {ONE} 1 --direction differential", ess),
    ("elliptical", "BlackJAX", "ten", f"elliptical {ONE} 20", elliptical),
    ("own", "NumPyro", "two", f"gibbs(own:x) {ONE} 4", lambda: of_numpyro(two, lambda m: infer.HMCGibbs(infer.NUTS(m), x_given_y, ["x"]), 10_000, 4)),
    (
        "discrete",
        "NumPyro",
        "mixture",
        f"gibbs(discrete:c) --discrete-proposal modified {ONE} 10",
        lambda: of_numpyro(mixture, lambda m: infer.DiscreteHMCGibbs(infer.NUTS(m), modified=True), 100_000, 10),
    ),
    (
        "mixedhmc",
        "NumPyro",
        "mixture",
        f"gibbs(mixedhmc:*,discrete:c) --trajectory-length 1.2 --discrete-updates 20 {ONE} 2",
        lambda: of_numpyro(mixture, lambda m: infer.MixedHMC(infer.HMC(m, trajectory_length=1.2), num_discrete_updates=20), 10_000, 2),
    ),
    ("mams", "BlackJAX", "schools", f"mams {ONE} 2", mams),
    ("chees", "BlackJAX", "schools", "chees --chains 64 --draws 2000 --thin 3", chees),
    ("chees --batch 32", "BlackJAX", "schools", "chees --chains 64 --draws 2000 --thin 3 --batch 32", chees),  # side by side, as the peer's are
    ("smc", "BlackJAX", "schools", f"smc --chains {GROUPS} --warmup 200", smc),
    ("smc --reference wide", "BlackJAX", "schools", f"smc --chains {GROUPS} --warmup 200 --reference wide", smc),  # as for a program in Stan's language
    ("laps", "BlackJAX", "schools", "laps --chains 1024 --draws 10", of_laps),
]


def main() -> None:
    program, wanted = sys.argv[1], sys.argv[2:]
    print("| kernel | peer | effective draws for 1,000 evaluations: drey | peer | times | for each second of the loop: drey | peer | times | whole: times |\n" + "|---" * 9 + "|")
    rows = []
    for name, peer, model, flags, run in CASES:
        if wanted and name.split()[0] not in wanted:
            continue
        with tempfile.TemporaryDirectory() as directory:
            ours, theirs = of_drey(program, model, "--kernel " + flags, directory), run()
            seconds, peers = np.min([(ours.loop(), theirs.loop()) for _ in range(ROUNDS)], axis=0)  # a busy machine is slower for seconds at a time
        m, n = effective(name, ours.draws), effective(name, theirs.draws)
        a, b, c, d = m / ours.evaluations * 1000, n / theirs.evaluations * 1000, m / seconds, n / peers
        whole = (theirs.besides + m / d) / (ours.besides + seconds)
        print(f"| `{name}` | {peer} | {a:.3g} | {b:.3g} | {a / b:.2f} | {c:.0f} | {d:.0f} | {c / d:.1f} | {whole:.1f} |", flush=True)
        rows.append((f"`{name}`", peer, f"{c / d:.1f}×"))
    if not wanted:
        print_table("other-kernels", ("kernel", "peer", "speed-up"), rows)


if __name__ == "__main__":
    main()
