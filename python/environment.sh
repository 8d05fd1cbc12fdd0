#!/bin/sh
# Makes python/.venv-NAME with the packages of environments/NAME.txt, and prints the path of its interpreter.
# The Python is that of .python-version, unless the file has a line such as "# Python 3.13".
set -eu
case $0 in */*) cd "${0%/*}" ;; esac
name=$1
venv=$PWD/.venv-$name

version=$(sed -n 's/^# Python \([0-9.]*\)$/\1/p' "environments/$name.txt")
version=${version:-$(cat ../.python-version)}

if ! cmp -s "environments/$name.txt" "$venv/requirements.installed" || [ ! -x "$venv/bin/python$version" ]; then
	python=$(sh interpreter.sh "$version")
	"$python" -m venv --clear "$venv" >&2
	"$venv/bin/python" -m pip install --quiet --disable-pip-version-check -r "environments/$name.txt" >&2
	cp "environments/$name.txt" "$venv/requirements.installed"
fi
echo "$venv/bin/python"
