"""compare.py DIRECTORY tabulates the fits that fit.py wrote, and fails if drey disagrees with another sampler."""

import json
import math
import statistics
import sys
from pathlib import Path

# Of some 500 comparisons in all, one exceeds 4.5 standard errors by chance in about 300 runs.
LARGEST_Z = 4.5

NAMES = {"drey": "drey", "nutpie": "nutpie", "numpyro": "NumPyro", "tfp": "TFP"}
COLUMNS = (
    "case",
    "CPU seconds of the fit",
    "least ESS",
    "speed-up of the fit",
    "of the sampling call",
    "largest z",
    "gradient, µs: drey, JAX",
)


def largest_z(ours, theirs):
    """The largest difference of a posterior mean or standard deviation, in Monte Carlo standard errors."""
    assert ours.keys() == theirs.keys(), ours.keys() ^ theirs.keys()
    scores = [
        abs(a[key] - theirs[name][key]) / math.hypot(a[f"mcse_{key}"], theirs[name][f"mcse_{key}"])
        for name, a in ours.items()
        for key in ("mean", "sd")
    ]
    return max(scores) if all(map(math.isfinite, scores)) else math.inf


def least_ess(fit):
    return min(p["ess"] for p in fit["parameters"].values())


def rate(fit, key):
    """Effective draws per CPU second. Meridian's fit has no call of pymc.sample."""
    return least_ess(fit) / fit.get(key, fit["fit_seconds"])


def main(directory):
    fits = {}
    for path in sorted(Path(directory).glob("*.*.json")):
        case, sampler = path.stem.split(".")
        fits.setdefault(case, {})[sampler] = json.loads(path.read_text())
    failures, ratios = [], []
    print("<!-- table: libraries -->")
    print(f"| {' | '.join(COLUMNS)} |\n{'|---' * len(COLUMNS)}|")
    for case, others in fits.items():
        ours = others.pop("drey", None)
        if ours is None or not others:
            failures.append(f"{case}: a fit is missing")
            continue
        z = max(largest_z(ours["parameters"], fit["parameters"]) for fit in others.values())
        ratios.append(
            [
                rate(ours, key) / max(rate(fit, key) for fit in others.values())
                for key in ("fit_seconds", "sample_seconds")
            ]
        )
        everyone = {"drey": ours, **others}
        seconds = ", ".join(f"{NAMES[name]} {fit['fit_seconds']:.0f}" for name, fit in everyone.items())
        sizes = ", ".join(f"{least_ess(fit):.0f}" for fit in everyone.values())
        timed = Path(directory, f"{case}.gradient")
        gradient = ", ".join(f"{time:.3g}" for time in json.loads(timed.read_text())) if timed.exists() else ""
        print(f"| {case} | {seconds} | {sizes} | {ratios[-1][0]:.1f} | {ratios[-1][1]:.1f} | {z:.1f} | {gradient} |")
        if z > LARGEST_Z:
            failures.append(f"{case}: drey differs from another sampler by {z:.1f} standard errors")
        if not ours.get("workflow"):
            failures.append(f"{case}: a step after the fit failed")
    if ratios:
        whole, sampling = map(statistics.geometric_mean, zip(*ratios, strict=True))
        print(f"| geometric mean | | | {whole:.1f} | {sampling:.1f} | | |")
    print("<!-- end of table -->")
    sys.exit("\n".join(failures) if failures else None if ratios else f"no fits in {directory}")


if __name__ == "__main__":
    main(*sys.argv[1:])
