"""Tests that a part keeps its records and ends its processes, whatever its cases do."""

import re
import signal
import tempfile
import time
import unittest
from pathlib import Path

from bench.gpu import children, records, report
from bench.gpu.__main__ import problem
from bench.gpu.records import Status
from bench.gpu.session import Options, Session


class SessionTest(unittest.TestCase):
    def setUp(self):
        self.out = Path(self.enterContext(tempfile.TemporaryDirectory()))
        fixed = {"engine": "xla:cpu", "tiny": True, "size": 1, "seconds": 600, "limit": 1, "seeds": 1, "drey_flags": []}
        options = Options(part="right", drey=Path("drey"), out=self.out, only=re.compile(""), jobs=1, **fixed)
        self.session = Session(options, self.out / "scratch", time.monotonic())

    def recorded(self):
        return {record["case"]: record for record in records.load(self.out / "right.jsonl")}

    def test_each_outcome_is_recorded(self):
        sleepers = []

        def fails(task):
            task.start("shell", ["sh", "-c", f"echo no {task.directory}/file >&2; exit 7"]).finish()

        def hangs(task, end):
            sleepers.append(task.start("sleep", ["sleep", "600"]))
            end()
            sleepers[-1].finish()

        cases = {
            "fails": fails,
            "raises": lambda task: task.facts["missing"],
            "slow": lambda task: hangs(task, lambda: setattr(task, "deadline", 0)),
            "passes": lambda task: None,
            "last": lambda task: hangs(task, self.session.stop),
            "late": lambda task: None,
        }
        self.session.run_concurrently(cases)
        found = self.recorded()
        statuses = [record["status"] for record in found.values()]
        self.assertEqual(statuses, ["failed", "failed", "limit", "ok", "cut", "not started"])
        self.assertEqual(found["fails"]["stderr"], {"1-shell": "no …/file"})
        self.assertEqual([child.process.returncode for child in sleepers], [-signal.SIGKILL] * 2)
        self.assertIn("| `fails` | failed: 1-shell ended with status 7 |", report.markdown(self.out))

    def test_measurements_follow_all_preparations(self):
        events = []

        def prepare(task):
            events.append("prepare " + task.name)

            def measure():
                events.append("measure " + task.name)
                return lambda: events.append("follow " + task.name)

            return measure

        self.session.run_in_turn({"a": prepare, "broken": lambda task: 1 / 0, "b": prepare})
        self.assertEqual(events, ["prepare a", "prepare b", "measure a", "measure b", "follow a", "follow b"])
        self.assertEqual(self.recorded()["broken"]["status"], "failed")

    def test_measurement_that_ended_in_time_is_followed_up(self):
        def late():
            self.session.deadline = time.monotonic() - 1
            return lambda: None

        self.session.run_in_turn({"a": lambda task: late, "b": lambda task: late})
        self.assertEqual({case: r["status"] for case, r in self.recorded().items()}, {"a": "ok", "b": "not started"})

    def test_incomplete_line_is_ignored(self):
        self.session.run_concurrently({"a": lambda task: None})
        with (self.out / "right.jsonl").open("a") as file:
            file.write('{"case": "b')
        self.assertEqual(list(self.recorded()), ["a"])

    def test_exit_status(self):
        self.assertIsNone(problem("fit", [Status.OK, Status.LIMIT, Status.CUT]))
        self.assertTrue(problem("right", [Status.OK, Status.CUT]))
        for statuses in ([], [Status.CUT], [Status.OK, Status.FAILED]):
            self.assertTrue(problem("fit", statuses))

    def test_progress_does_not_hide_an_error(self):
        events = [f'{{"event":"stage","text":"compiling","seconds":{i}}}' for i in range(1000)]
        self.assertEqual(children.excerpt("\n".join(["no memory", *events])), "no memory\n" + events[-1])

    def test_step_is_compared_with_the_better_peer(self):
        times = {"drey": 1e-4, "numpyro": 5e-4, "numpyro+graphs": 3e-4}
        cases = [{"case": f"irt/8/{tool}", "status": "ok", "step_seconds": time} for tool, time in times.items()]
        self.assertIn("| `irt` | 8 | 100 | 500 | 300 | 3.0× |", report.step_table(cases))
