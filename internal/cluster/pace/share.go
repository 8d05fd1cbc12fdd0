package pace

import (
	"fmt"

	"github.com/drey-sampler/drey/pkg/transport"
)

// AlmostDone is the largest share of a run that waits for its stop rule. Its chains go on while the rule is checked.
const AlmostDone = 0.99

// Drawn returns the share of a run's draws that it has made. With a stop rule, it is that of the expected draws.
func Drawn(committed, expected, target uint64) float64 {
	if expected > 0 {
		return min(float64(committed)/float64(expected), AlmostDone)
	}
	return float64(committed) / float64(max(1, target))
}

// LockstepPhase returns the transport.RunStatus.Phase of a lockstep warmup. Either number is 0 until it is known.
func LockstepPhase(rounds uint32, agreement float64) string {
	text := transport.Warming.String()
	if rounds == 0 {
		return text
	}
	text += fmt.Sprintf(", round %d", rounds)
	if agreement > 0 {
		text += fmt.Sprintf(", %d %% agreement", int(100*min(agreement, 1)))
	}
	return text
}
