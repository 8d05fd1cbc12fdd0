"""No entry point hides Ctrl-C: it raises KeyboardInterrupt, or returns the draws so far with a warning."""

import os
import signal

import pytest
from test_process import ENDLESS, Pressing

import drey
from drey import agreement, process, progress
from drey.warnings import InterruptedWarning

pytestmark = [
    pytest.mark.skipif(os.name == "nt", reason="skipped: no signals on Windows"),
    pytest.mark.filterwarnings("ignore::drey.warnings.DreyWarning"),
]


@pytest.fixture(autouse=True)
def handler():
    before = signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell's background jobs ignore it
    yield
    signal.signal(signal.SIGINT, before)


def press_while_sampling(monkeypatch):
    shown = Pressing("sampling", 1)
    monkeypatch.setattr(progress, "display", lambda wanted: shown)


def mcmc_of(draws):
    numpyro = pytest.importorskip("numpyro", reason="skipped: no NumPyro")

    def model():
        numpyro.sample("x", numpyro.distributions.Normal(0, 1))

    return drey.numpyro.MCMC(drey.numpyro.NUTS(model), num_warmup=100, num_samples=draws, progress_bar=False)


def test_sample_warns_without_a_display(monkeypatch):
    press_while_sampling(monkeypatch)
    with pytest.warns(InterruptedWarning) as caught:
        post = drey.sample(ENDLESS[0], chains=1, draws=ENDLESS[1], seed=1, progress=False)
    assert f"so far: {post['mu'].shape[1]} of each chain" in str(caught.pop(InterruptedWarning).message)


def test_mcmc_raises_and_keeps_the_draws(monkeypatch):
    mcmc = mcmc_of(ENDLESS[1])
    press_while_sampling(monkeypatch)
    with pytest.raises(KeyboardInterrupt):
        mcmc.run(0)
    assert 0 < len(mcmc.get_samples()["x"]) == mcmc.posterior["x"].size < ENDLESS[1]


@pytest.mark.parametrize("method", ["run", "warmup"])
def test_mcmc_raises_after_an_interrupted_check(method, monkeypatch):
    mcmc = mcmc_of(50)
    monkeypatch.setattr(agreement.Check, "_complete_draws", lambda *_: signal.raise_signal(signal.SIGINT))
    with pytest.raises(KeyboardInterrupt):
        getattr(mcmc, method)(0)
    assert mcmc.post_warmup_state is None and len(mcmc.get_samples()["x"]) > 0


def ending(monkeypatch, command, status, interrupted):
    """Makes one command of the executable end as it does when Ctrl-C comes at its very start or end."""
    run = process.run

    def changed(arguments, *args, **kwargs):
        if arguments[0] != command:
            return run(arguments, *args, **kwargs)
        outcome = run(arguments, *args, **kwargs) if status == 0 else process.Outcome()
        outcome.status, outcome.interrupted = status, interrupted
        return outcome

    monkeypatch.setattr(process, "run", changed)


def test_an_interrupt_as_the_run_ends(monkeypatch):
    ending(monkeypatch, "run", 0, True)
    with pytest.warns(InterruptedWarning):
        drey.sample(ENDLESS[0], draws=10, progress=False)


@pytest.mark.parametrize("status", [process.INTERRUPTED, -signal.SIGINT])
@pytest.mark.parametrize("function", ["sample", "fit", "prior", "submit"])
def test_an_interrupt_before_any_result(function, status, monkeypatch):
    ending(monkeypatch, {"sample": "run", "prior": "predict"}.get(function, function), status, False)
    with pytest.raises(KeyboardInterrupt):
        getattr(drey, function)(ENDLESS[0], progress=False)
