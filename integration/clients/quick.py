"""One case of cmdstanpy. The directory of the argument has the folder here, and coin.stan."""

import logging
import sys
from pathlib import Path

import cmdstanpy

work = Path(sys.argv[1])
cmdstanpy.utils.get_logger().setLevel(logging.WARNING)
cmdstanpy.set_cmdstan_path(str(work / "here"))
model = cmdstanpy.CmdStanModel(stan_file=work / "coin.stan", force_compile=True)
p = model.sample({"N": 10, "y": [0] * 8 + [1] * 2}, seed=1, show_progress=False).summary().loc["p"]
errors = abs(p["Mean"] - 0.25) / p["MCSE"]
print(f"cmdstanpy: mean {p['Mean']:.4f}, exact 0.2500, {errors:.1f} standard errors apart")
sys.exit(0 if errors < 4 else 1)
