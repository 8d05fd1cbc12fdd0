"""The tests here are of drey_export, and want JAX and NumPyro; those in run/ are of drey, and want neither."""

import json
import os

try:
    import numpyro
except ImportError:
    collect_ignore_glob = ["test_*.py"]
else:
    numpyro.set_platform("cpu")
    numpyro.enable_x64()


def record(report):
    """Adds an outcome to the file of DREY_OUTCOMES, in the format of internal/dev/outcome."""
    if path := os.environ.get("DREY_OUTCOMES"):
        skipped = report.skipped and not hasattr(report, "wasxfail")
        result = "fail" if report.failed else "skip" if skipped else "pass"
        with open(path, "a") as file:
            print(json.dumps({"name": report.nodeid, "result": result, "reason": report.longrepr[2] if skipped else ""}), file=file)


def pytest_runtest_logreport(report):
    if report.when == "call" or not report.passed:
        record(report)


def pytest_collectreport(report):
    if report.nodeid.endswith(".py"):  # importorskip skips a whole file
        record(report)
