#!/bin/sh
# Workers of a drey cluster as an array of Slurm tasks: sbatch workers.sh --cluster URL --certs DIR, and other flags of drey worker.
# What follows can be changed here, or by flags of sbatch before the script's name.
#SBATCH --job-name=drey
#SBATCH --array=1-10
#SBATCH --cpus-per-task=4
#SBATCH --time=04:00:00
#SBATCH --signal=B:TERM@60

export GOMAXPROCS="${SLURM_CPUS_PER_TASK:-1}"
case " $* " in
*" --idle"*) ;;
*) set -- "$@" --idle 15m ;; # without work or a connection, give the node back
esac
exec drey worker "$@"
