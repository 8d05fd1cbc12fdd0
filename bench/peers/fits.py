"""Fits the same models with NumPyro's SVI and with drey.fit: the same guide, loss, optimiser and number of steps.

Prints each one's final loss and the processor time of a step, without compiling: NumPyro's loop is compiled ahead, and drey's time is
the difference between a longer fit and this one. Run it on one core: taskset -c 0 python fits.py

The last row is examples/vae on the digits of scikit-learn, which needs go; python fits.py vae makes it alone.
"""

import importlib.util
import json
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import jax
import jax.numpy as jnp
import numpy as np
import numpyro
import numpyro.distributions as dist
from numpyro.infer import SVI, Trace_ELBO, autoguide

import datasets
import drey
import models_numpyro
from manual import figure, print_table

RATE = 0.005
GUIDES = {
    "normal": autoguide.AutoDiagonalNormal,
    "multivariate": autoguide.AutoMultivariateNormal,
}
STEPS = 10_000
# The number is how many steps drey's longer fit has more: some tenths of a second.
CASES = [("eight-schools", "normal", 1_000_000), ("eight-schools", "multivariate", 500_000), ("radon", "normal", 200_000)]
DRAWS = 4000
# Those of examples/vae.
CODE, HIDDEN, BATCH = 10, 100, 128
VAE_STEPS, VAE_DRAWS = 4000, 400
Model = Callable[[], None]


def of_numpyro(model: Model, fitted: Model, steps: int, draws: int = DRAWS) -> tuple[float, float]:
    """Returns the loss after so many steps, and the seconds that they took."""
    svi = SVI(model, fitted, numpyro.optim.Adam(RATE), Trace_ELBO())
    state = svi.init(jax.random.PRNGKey(1))
    loop = jax.jit(lambda s: jax.lax.scan(lambda s, _: svi.update(s), s, None, length=steps)).lower(state).compile()
    began = time.process_time()
    state, _ = jax.block_until_ready(loop(state))
    seconds = time.process_time() - began
    loss = jax.jit(lambda params: Trace_ELBO(draws).loss(jax.random.PRNGKey(2), params, model, fitted))
    return float(loss(svi.get_params(state))), seconds


def of_children() -> float:
    """Returns the processor time of the programs that have ended."""
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def of_drey(model: Model, guide: str, steps: int) -> tuple[float, float]:
    """Likewise; the seconds are those of the whole program."""
    began = of_children()
    options = {"loss": "trace", "schedule": "constant", "learning_rate": RATE, "guide_start": "init", "engine": "wasm"}
    fit = drey.fit(model, guide=guide, steps=steps, draws=DRAWS, seed=1, progress=False, **options)
    return float(np.mean(fit.sample_stats["loss"])), of_children() - began


def network(name: str, x: jax.Array, results: int) -> jax.Array:
    """Has one hidden layer, and begins as pkg/network's do."""

    def dense(layer: str, x: jax.Array, n: int) -> jax.Array:
        first = jax.nn.initializers.glorot_uniform()(jax.random.PRNGKey(n), (x.shape[1], n), x.dtype)
        return x @ numpyro.param(f"{name}/{layer}/weights", first) + numpyro.param(f"{name}/{layer}/biases", jnp.zeros(n))

    return dense("out", jax.nn.softplus(dense("hidden", x, HIDDEN)), results)


def autoencoder(pixels: jax.Array) -> tuple[Model, Model]:
    """Returns the model of examples/vae and its guide."""

    def model() -> None:
        with numpyro.plate("picture", len(pixels), subsample_size=BATCH) as rows:
            z = numpyro.sample("z", dist.Normal(0, 1).expand([CODE]).to_event(1))
            numpyro.sample("obs", dist.Bernoulli(logits=network("decoder", z, pixels.shape[1])).to_event(1), obs=pixels[rows])

    def guide() -> None:
        with numpyro.plate("picture", len(pixels), subsample_size=BATCH) as rows:
            out = network("encoder", pixels[rows], 2 * CODE)
            numpyro.sample("z", dist.Normal(out[:, :CODE], jnp.exp(out[:, CODE:])).to_event(1))

    return model, guide


def vae_of_drey(work: Path, steps: int) -> tuple[float, float]:
    """Is of_drey of the program and the data in a directory."""
    began = of_children()
    flags = f"--steps {steps} --draws {VAE_DRAWS} --learning-rate {RATE} --schedule constant --engine wasm --seed 1 --save decoder/out/dense/biases"
    command = [work / "vae", "fit", "--data", "digits.json", "--out", str(steps), "--quiet", "--json", *flags.split()]
    summary = json.loads(subprocess.run(command, cwd=work, check=True, stdout=subprocess.PIPE).stdout)
    return summary["fit"]["loss"], of_children() - began


def vae() -> tuple[str, ...]:
    """Prints its row, with the loss of one digit, and returns that of the manual."""
    package = importlib.util.find_spec("sklearn")  # whose file is all that is needed of it
    if package is None or package.origin is None:
        sys.exit("the digits are those of scikit-learn: pip install --no-deps scikit-learn")
    pixels = (np.loadtxt(Path(package.origin).parent / "datasets/data/digits.csv.gz", delimiter=",")[:, :-1] > 7).astype(float)
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        (work / "digits.json").write_text(json.dumps({"pixels": pixels.tolist()}))
        subprocess.run(["go", "build", "-o", work / "vae", "./examples/vae/cmd"], cwd=Path(__file__).parents[2], check=True)
        (_, short), (loss, long) = vae_of_drey(work, 1), vae_of_drey(work, VAE_STEPS)
    theirs, seconds = of_numpyro(*autoencoder(jnp.array(pixels)), VAE_STEPS, VAE_DRAWS)
    n = len(pixels)
    print(f"| VAE | its own | {loss / n:.2f} | {theirs / n:.2f} | {(long - short) / VAE_STEPS * 1e6:.0f} | {seconds / VAE_STEPS * 1e6:.0f} |")
    return "variational autoencoder", "its own", figure((long - short) / VAE_STEPS * 1e6), figure(seconds / VAE_STEPS * 1e6)


def main() -> None:
    numpyro.enable_x64()
    print("| model | guide | loss: drey | NumPyro | µs a step: drey | NumPyro |\n|---|---|---|---|---|---|")
    rows: list[tuple[str, ...]] = []
    for name, guide, more in [] if sys.argv[1:] == ["vae"] else CASES:
        model = models_numpyro.build(name, datasets.load(name))
        (loss, short), (_, long) = of_drey(model, guide, STEPS), of_drey(model, guide, STEPS + more)
        theirs, seconds = of_numpyro(model, GUIDES[guide](model), STEPS)
        print(f"| {name} | {guide} | {loss:.2f} | {theirs:.2f} | {(long - short) / more * 1e6:.3g} | {seconds / STEPS * 1e6:.3g} |", flush=True)
        rows.append((name, f"`{guide}`", figure((long - short) / more * 1e6), figure(seconds / STEPS * 1e6)))
    rows.append(vae())
    if len(rows) > 1:
        print_table("variational", ("model", "guide", "drey, µs per step", "NumPyro, µs per step"), rows)


if __name__ == "__main__":
    main()
