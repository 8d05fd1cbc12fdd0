"""Runs a notebook's cells through a real Jupyter server, by the HTTP and WebSocket API that JupyterLab uses.

It checks the progress bar, the stop button and a run on a cluster. The server and the cluster listen on loopback only.
"""

import contextlib
import http.client
import json
import os
import secrets
import signal
import socket
import subprocess
import sys
import tempfile
import time

import websocket

from drey import binary

MODEL = """
import drey, numpy as np, pymc as pm
with pm.Model() as model:
    pm.Normal("y", pm.Normal("mu", 0, 5), pm.HalfNormal("sigma"), observed=[1.0, 2, 4, 3])
"""


def free_port():
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        return free.getsockname()[1]


@contextlib.contextmanager
def running(*command, **options):
    with subprocess.Popen(command, **options) as process:
        try:
            yield process
        finally:
            process.terminate()


class Session:
    """A notebook's kernel on a Jupyter server."""

    def __init__(self, server, port, token):
        self.port, self.headers = port, {"Authorization": f"token {token}"}
        notebook = {"path": "fit.ipynb", "type": "notebook", "kernel": {"name": "python3"}}
        while True:
            try:
                self.kernel = "/api/kernels/" + json.loads(self.post("/api/sessions", notebook))["kernel"]["id"]
                break
            except ConnectionRefusedError:
                assert server.poll() is None, "the Jupyter server ended"
                time.sleep(0.5)
        connection = socket.create_connection(("127.0.0.1", port), timeout=600)
        url = f"ws://127.0.0.1:{port}{self.kernel}/channels"
        self.channels = websocket.create_connection(url, header=self.headers, socket=connection, timeout=600)

    def post(self, path, body=None):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port)) as connection:
            connection.request("POST", path, json.dumps(body), self.headers)
            response = connection.getresponse()
            assert response.status < 300, response.read()
            return response.read()

    def run(self, code, stop_at=None):
        """Returns what a cell displays. The stop button is pressed at the fifth update that contains stop_at."""
        header = {"msg_id": secrets.token_hex(8), "msg_type": "execute_request", "session": "test", "version": "5.3"}
        request = {"header": header, "parent_header": {}, "metadata": {}, "content": {"code": code, "silent": False}}
        self.channels.send(json.dumps(request | {"channel": "shell"}))
        shown = []
        while True:
            message = json.loads(self.channels.recv())
            content = message["content"]
            if message["parent_header"].get("msg_id") != header["msg_id"]:
                continue
            assert message["msg_type"] != "error", "\n".join(content["traceback"])
            if content.get("execution_state") == "idle":
                return shown
            if "data" in content:
                shown.append(content["data"])
                # At the first such update there may be no draws yet, and an interrupt then has nothing to return.
                if stop_at and sum(stop_at in data["text/plain"] for data in shown) == 5:
                    self.post(f"{self.kernel}/interrupt")
                    stop_at = None


def check(session, cluster):
    session.run(MODEL)
    shown = session.run("with model, drey.pymc.as_default():\n    here = pm.sample(random_seed=1)")
    assert '<progress value="0.000"' in shown[0]["text/html"] and '<progress value="1.000"' in shown[-1]["text/html"]
    print("Jupyter: the progress bar runs from 0 to 1")

    shown = session.run("stopped = drey.pymc.sample(50_000_000, model=model)", stop_at="sampling")
    assert "interrupted" in shown[-1]["text/plain"]
    session.run("assert 0 < stopped['posterior'].sizes['draw'] < 50_000_000")
    print("Jupyter: the stop button returns the draws so far")

    session.run(f"with model, drey.pymc.as_default(cluster={cluster!r}):\n    there = pm.sample(random_seed=1)")
    session.run("assert np.array_equal(there['posterior']['mu'], here['posterior']['mu'])")
    listed = subprocess.run([binary.path(), "ls", f"--cluster={cluster}"], capture_output=True, text=True, check=True)
    assert "done" in listed.stdout, listed.stdout
    print("Jupyter: a cluster gives the same draws")


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # so that the servers end, too
    port, address, token = free_port(), f"127.0.0.1:{free_port()}", secrets.token_hex(16)
    with contextlib.ExitStack() as stack:
        home = stack.enter_context(tempfile.TemporaryDirectory())
        for daemon in (
            ["coordinator", f"--dir={home}/runs", f"--listen={address}"],
            ["worker", f"--cluster=nats://{address}"],
        ):
            process = stack.enter_context(running(binary.path(), *daemon, "--log=error", stdout=subprocess.PIPE))
            assert process.stdout.readline()
        places = dict.fromkeys(["JUPYTER_CONFIG_DIR", "JUPYTER_DATA_DIR", "JUPYTER_RUNTIME_DIR", "IPYTHONDIR"], home)
        flags = ["--ip=127.0.0.1", f"--port={port}", "--ServerApp.port_retries=0", "--allow-root", "--log-level=ERROR"]
        environment = {**os.environ, **places, "JUPYTER_TOKEN": token}
        server = stack.enter_context(running(sys.executable, "-m", "jupyter_server", *flags, cwd=home, env=environment))
        check(Session(server, port, token), f"nats://{address}")


if __name__ == "__main__":
    main()
