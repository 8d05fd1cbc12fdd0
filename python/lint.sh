#!/bin/sh
# Lints the Python files that .ci/linted lists, and type-checks the package drey and all other listed source.
# It uses $PYTHON, or else makes the environment with the newest packages, which has ruff and mypy.
set -eu
cd "$(dirname "$0")/.."
python=${PYTHON:-$(sh python/environment.sh newest)}

.ci/linted '*.py' | xargs -r "$python" -m ruff check --no-cache
(cd python && "$python" -m mypy)
# Untyped modules are imported as Any, so calls of their functions and subclasses of their classes are allowed.
.ci/linted '*.py' ':!python/drey/' ':!python/backend/' ':!*/tests/*' ':!*/fixtures/*' ':!*/testdata/*' |
	xargs -r "$python" -m mypy --strict --follow-imports=skip --ignore-missing-imports --allow-subclassing-any \
		--allow-untyped-decorators --no-warn-return-any --explicit-package-bases
