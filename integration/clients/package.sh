#!/bin/sh
# Lints the R package, and runs R CMD check with its tests. Any note fails too. The checks that ask CRAN or other hosts are off.
set -eu
cd "$(dirname "$0")"
. ./environment.sh
package=$(cd ../../r && pwd)
cd "$work"
mkdir -p repository/src/contrib
: >repository/src/contrib/PACKAGES
echo "options(repos = sapply(c('CRAN', 'BioCsoft', 'BioCann', 'BioCexp'), function(name) 'file://$work/repository'))" >profile
export R_PROFILE_USER="$work/profile" R_CRAN_WEB="file://$work/repository" R_CRAN_SRC="file://$work/repository"
export _R_CHECK_CRAN_INCOMING_=false _R_CHECK_CRAN_INCOMING_REMOTE_=false _R_CHECK_SYSTEM_CLOCK_=false
export DREY_REQUIRE=r LD_PRELOAD="$env/tbb/lib/libtbb.so.2" PATH="$env/r/bin:$PATH"

R CMD build "$package" >/dev/null
# A shell's background jobs ignore SIGINT, and R then does too, but a test sends it.
interruptible='import os, signal, sys; signal.signal(signal.SIGINT, signal.SIG_DFL); os.execvp(sys.argv[1], sys.argv[1:])'
"$env/python/bin/python" -c "$interruptible" R CMD check --as-cran --no-manual drey_*.tar.gz || { cat drey.Rcheck/tests/*.fail 2>/dev/null; exit 1; }
grep '^\[ FAIL' drey.Rcheck/tests/testthat.Rout | tail -n 1
grep -qx 'Status: OK' drey.Rcheck/00check.log
R_LIBS=$work/drey.Rcheck Rscript -e 'found <- lintr::lint_package(commandArgs(TRUE)); print(found); quit(status = length(found) > 0)' "$package"
