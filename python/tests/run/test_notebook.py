"""drey in the kernel of a notebook."""

import os
import re
from pathlib import Path

import pytest

manager = pytest.importorskip("jupyter_client.manager", reason="skipped: no jupyter_client")
pytest.importorskip("ipykernel", reason="skipped: no ipykernel")


@pytest.fixture(scope="module")
def kernel():
    environment = {**os.environ, "PYTHONPATH": str(Path(__file__).resolve().parents[2])}
    km, client = manager.start_new_kernel(env=environment)
    yield km, client
    km.shutdown_kernel()  # in good order: the results' files go
    client.stop_channels()


def run(kernel, code, interrupt_at=None):
    """Returns the messages of a cell; the stop button is pressed once interrupt_at is displayed."""
    km, client = kernel
    asked = client.execute(code)
    out = []
    while True:
        message = client.get_iopub_msg(timeout=60)
        if message["parent_header"].get("msg_id") != asked:
            continue
        kind, content = message["msg_type"], message["content"]
        if kind == "status" and content["execution_state"] == "idle":
            return out
        if kind not in ("status", "execute_input"):
            out.append((kind, content))
        if interrupt_at and interrupt_at in content.get("data", {}).get("text/plain", ""):
            km.interrupt_kernel()
            interrupt_at = None


def test_progress_is_one_display(kernel):
    messages = run(kernel, "import drey; post = drey.sample('eight-schools', chains=1, draws=20000, seed=1)")
    warned = "".join(content["text"] for kind, content in messages if kind == "stream")
    assert "RHatWarning: There is only one chain" in warned
    messages = [message for message in messages if message[0] != "stream"]
    kinds = [kind for kind, _ in messages]
    assert set(kinds) == {"display_data", "update_display_data"} and kinds.count("display_data") == 1
    last = messages[-1][1]["data"]
    assert last["text/plain"].startswith("done: 100 % of 1 chain") and "plan: split" in last["text/plain"]
    assert '<progress value="1.000"' in last["text/html"]


def test_stop_button(kernel):
    run(kernel, "post = drey.sample('eight-schools', draws=50_000_000, seed=1)", interrupt_at="sampling")
    ((kind, result),) = run(kernel, "0 < post['mu'].shape[1] < 50_000_000")
    assert kind == "execute_result" and result["data"]["text/plain"] == "True"


def test_table_and_errors(kernel):
    ((_, result),) = run(kernel, "post.summary()")
    assert result["data"]["text/html"].startswith("<table>")
    ((kind, error),) = run(kernel, "drey.sample('eight-schools', chians=2, progress=False)")
    assert kind == "error" and error["ename"] == "OptionError" and error["evalue"].endswith("did you mean 'chains'?")
    assert len(error["traceback"]) == 5  # a rule, the name, the cell, one frame of drey, the message


def test_errors_name_the_cell_of_the_model(kernel):
    pytest.importorskip("numpyro")
    imports = "import numpyro, numpyro.distributions as dist\n"
    run(kernel, imports + "def model():\n    x = numpyro.sample('x', dist.Normal(0, 1))\n    if x > 0:\n        x = -x")
    ((kind, error),) = run(kernel, "drey.sample(model, progress=False)")
    assert kind == "error" and error["ename"] == "ModelError"
    assert re.search(r"unknown until it is sampled \(In\[\d+\]:4\)", error["evalue"])
