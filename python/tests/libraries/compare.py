"""compare.py DIRECTORY compares the fits that fit.py wrote, and fails if drey disagrees with another sampler."""

import json
import math
import sys
from pathlib import Path

# Of some 500 comparisons in all, one exceeds 4.5 standard errors by chance in about 300 runs.
LARGEST_Z = 4.5


def largest_z(ours, theirs):
    """The largest difference of a posterior mean or standard deviation, in Monte Carlo standard errors."""
    assert ours.keys() == theirs.keys(), ours.keys() ^ theirs.keys()
    scores = [
        abs(a[key] - theirs[name][key]) / math.hypot(a[f"mcse_{key}"], theirs[name][f"mcse_{key}"])
        for name, a in ours.items()
        for key in ("mean", "sd")
    ]
    return max(scores) if all(map(math.isfinite, scores)) else math.inf


def main(directory):
    fits = {}
    for path in sorted(Path(directory).glob("*.*.json")):
        case, sampler = path.stem.split(".")
        fits.setdefault(case, {})[sampler] = json.loads(path.read_text())
    failures = [] if fits else [f"no fits in {directory}"]
    for case, others in fits.items():
        ours = others.pop("drey", None)
        if ours is None or not others:
            failures.append(f"{case}: a fit is missing")
            continue
        z = max(largest_z(ours["parameters"], fit["parameters"]) for fit in others.values())
        print(f"{case}: the largest difference is {z:.1f} standard errors")
        if z > LARGEST_Z:
            failures.append(f"{case}: drey differs from another sampler by {z:.1f} standard errors")
        if not ours.get("workflow"):
            failures.append(f"{case}: a step after the fit failed")
    sys.exit("\n".join(failures) or None)


if __name__ == "__main__":
    main(*sys.argv[1:])
