#!/bin/sh
# Writes docs/gallery/plots/NAME.svg, the plot of each example. Without names it writes all, which takes a few minutes.
#
#     examples/pictures.sh [NAME…]
set -eu
cd "$(dirname "$0")"
temp=$(mktemp -d)
trap 'rm -rf "$temp"' EXIT
go build -o "$temp/drey" ../cmd/drey
wanted=" $* "

# picture NAME FLAGS… draws the example NAME with the flags of drey plot.
picture() {
	name=$1
	shift
	case $wanted in "  " | *" $name "*) ;; *) return 0 ;; esac
	echo "$name"
	"$temp/drey" run "$name" --seed 1 --quiet --out "$temp/$name" >/dev/null
	case "$*" in *--sites*) ;; *) "$temp/drey" predict "$temp/$name" >/dev/null ;; esac
	"$temp/drey" plot "$temp/$name" "$@" --to "../docs/gallery/plots/$name.svg"
}

picture eight-schools --sites theta
picture radon --sites mu,beta,tau,sigma
picture baseball --sites average
picture berkeley --sites advantage
picture mortality --sites of_men
picture linear-regression --sites beta,sigma
picture logistic-regression --sites beta
picture rating-curve --x h
picture proportions --x level --sites effect
picture fishing --sites idle,level,people_effect,camper_effect
picture horseshoe --sites beta
picture sparse-regression --sites beta
picture gp --x x
picture motorcycle --x time
picture bnn --x 'x[1]'
picture mixture --sites mu,sigma,weight
picture toy-mixture --sites ill_if,cough_if
picture annotation --sites pi
picture capture-recapture --x survival --sites capture
picture hmm --sites transition
picture random-walk --x row
picture ar2 --x year
picture var2 --sites phi
picture predator-prey --x year
picture holt-winters --x month
picture stochastic-volatility --x day
picture eight-schools-centred --x 'theta[0]' --sites tau
picture funnel --x 'x[0]' --sites v
picture gaussian-shells --x x --sites y
