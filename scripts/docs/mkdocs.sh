#!/bin/sh
# Runs MkDocs with the given arguments. It first installs requirements.txt into .venv-docs, unless that is up to date.
set -eu
cd "$(dirname "$0")/../.."
venv=.venv-docs
requirements=scripts/docs/requirements.txt

if ! cmp -s $requirements $venv/requirements.installed; then
	python3 -m venv --clear $venv
	$venv/bin/python -m pip install --quiet --disable-pip-version-check --no-compile -r $requirements
	cp $requirements $venv/requirements.installed
fi
exec $venv/bin/python -m mkdocs "$@"
