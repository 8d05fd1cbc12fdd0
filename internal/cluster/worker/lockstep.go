package worker

import (
	"errors"

	"github.com/drey-sampler/drey/internal/sampler/chain"
)

// warmUp runs the lockstep warmup of a run's chains, and adds its decision to the first pack's block.
func (w *worker) warmUp(l *lease, r *run, made *block) (err error) {
	rounds, err := r.program.NewRounds(w.cfg.Slots)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rounds.Close()) }()
	d, progress, err := r.program.WarmUp(l.ctx, chain.Ensemble{Chains: int(r.manifest.Chains), Starts: r.job.Starts}, rounds)
	made.decision, made.leapfrogs = d, made.leapfrogs+int64(progress.AllGradients)
	return err
}
