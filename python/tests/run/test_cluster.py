"""Runs on a cluster of one coordinator and one worker."""

import os
import signal
import socket
import subprocess

import numpy as np
import pytest

import drey
from drey import binary, progress


def free_address():
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{free.getsockname()[1]}"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    address = free_address()
    url = f"nats://{address}"
    directory = tmp_path_factory.mktemp("coordinator")
    daemons = [daemon("coordinator", f"--dir={directory}", f"--listen={address}"), daemon("worker", f"--cluster={url}")]
    yield url
    for process in reversed(daemons):
        process.stdin.close()
        process.wait()


def daemon(*arguments):
    """Starts a daemon, which ends with its standard input, and waits until it says where it is reached."""
    process = subprocess.Popen(
        [binary.path(), *arguments, "--log=error"],
        env={**os.environ, "DREY_UNTIL_EOF": "1"},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    )
    assert process.stdout.readline()
    return process


def test_sample_there(cluster, recwarn):
    there = drey.sample("eight-schools", chains=2, draws=100, seed=3, engine="wasm", cluster=cluster)
    assert any("chains" in str(w.message) for w in recwarn)  # 200 draws are few, which the summary says
    here = drey.sample("eight-schools", chains=2, draws=100, seed=3, engine="wasm", progress=False)
    assert np.array_equal(there["theta"], here["theta"])


def test_submit_watch_and_fetch(cluster, tmp_path):
    run = drey.submit("eight-schools", cluster=cluster, chains=2, draws=100, seed=3, name="trial")
    run.watch(progress=False)
    assert run.status()["state"] == "done" and run.status()["share"] == 1
    post = drey.Run(run.id, cluster).result(dir=tmp_path / "run")
    assert post["mu"].shape == (2, 100)
    assert drey.open(tmp_path / "run").run["cluster_run"] == run.id


@pytest.mark.filterwarnings("ignore::drey.warnings.VariationalAccuracyWarning")
def test_submit_fit(cluster):
    options = {"guide": "multivariate", "steps": 200, "draws": 50, "seed": 5}
    there = drey.submit("eight-schools", cluster=cluster, **options).result(progress=False)
    assert np.array_equal(there["mu"], drey.fit("eight-schools", progress=False, **options)["mu"])


@pytest.mark.filterwarnings("ignore::drey.warnings.NoteWarning")
def test_ownership(tmp_path):
    certs = tmp_path / "certs"
    subprocess.run([binary.path(), "certs", certs, "--user=ann,bob"], check=True, capture_output=True)
    address = free_address()
    url = f"nats://{address}"
    with daemon("coordinator", f"--dir={tmp_path / 'data'}", f"--listen={address}", "--page=none", f"--certs={certs / 'coordinator'}"):
        run = drey.submit("eight-schools", cluster=url, certs=certs / "ann")
        with pytest.raises(drey.Error, match="belongs to ann"):
            drey.Run(run.id, url, certs / "bob").stop()
        assert run.status()["state"] == "waiting"
        run.stop()
        with pytest.raises(drey.Error, match="without draws"):
            run.result()


def test_stop(cluster, monkeypatch):
    run = drey.submit("eight-schools", cluster=cluster, draws=50_000_000)
    once = Pressing()
    monkeypatch.setattr(progress, "display", lambda wanted: once)
    run.watch()  # which an interrupt ends, and not the run
    assert once.notes == [f"run {run.id} goes on"] and run.status()["state"] == "sampling"
    run.stop()
    assert 0 < run.result()["mu"].shape[1] < 50_000_000


def test_interrupted_sample_ends_the_run(cluster, monkeypatch):
    monkeypatch.setattr(progress, "display", lambda wanted: Pressing())
    with pytest.warns(drey.warnings.InterruptedWarning):
        assert 0 < drey.sample("eight-schools", cluster=cluster, draws=50_000_000)["mu"].shape[1] < 50_000_000


class Pressing(progress.Silent):
    """A display before which somebody presses Ctrl-C once there are draws."""

    def __init__(self):
        self.pressed, self.notes = False, []
        signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell's background jobs ignore it

    def show(self, text, share):
        if "sampling" in text and " 0/" not in text and not self.pressed:
            self.pressed = True
            os.kill(os.getpid(), signal.SIGINT)

    def note(self, text):
        self.notes.append(text)


def test_errors(cluster):
    with pytest.raises(drey.InputError, match="no run"):
        drey.Run("no-such-run", cluster).watch()
    with pytest.raises(drey.OptionError, match="'chians' is no option"):
        drey.submit("eight-schools", chians=2, cluster=cluster)
