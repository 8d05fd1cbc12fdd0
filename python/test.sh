#!/bin/sh
# Runs the tests of python/ in the first Python that has what they need: $PYTHON, then the path's. One without
# JAX and NumPyro runs those of drey alone. Where nothing fits it says so and succeeds; DREY_REQUIRE=python makes that a failure.
set -u
case $0 in */*) cd "${0%/*}" ;; esac || exit 1

for needed in "jax, numpyro" numpy; do
	for python in "${PYTHON:-}" python3; do
		if [ -n "$python" ] && "$python" -c "import $needed, pytest" >/dev/null 2>&1; then
			[ "$needed" != numpy ] || echo "skipped: the tests of drey_export: no Python with JAX, NumPyro and pytest"
			case "$needed,${DREY_REQUIRE:-}," in numpy,*python,*) exit 1 ;; esac
			exec "$python" -m pytest -q "$@"
		fi
	done
done
echo "skipped: no Python with NumPy and pytest (pip install './python[numpyro,test]' gives one all that the tests want)"
case ",${DREY_REQUIRE:-}," in *,python,*) exit 1 ;; esac
