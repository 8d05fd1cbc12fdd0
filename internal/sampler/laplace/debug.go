package laplace

import (
	"fmt"
	"os"
	"syscall"
)

func debug(p *problem, what string, xs ...any) {
	if os.Getenv("LDEBUG") == "" {
		return
	}
	var u syscall.Rusage
	syscall.Getrusage(0, &u)
	fmt.Fprintf(os.Stderr, "[%.2fs %d] %s", float64(u.Utime.Nano()+u.Stime.Nano())/1e9, p.count, what)
	for _, x := range xs {
		switch x := x.(type) {
		case *mode:
			fmt.Fprintf(os.Stderr, " n=%v nnz=%d colours=%d exact=%v quad=%v", p.groups, len(p.layout.Row), p.layout.Colours, p.exact(), p.quadratic)
			if x != nil {
				fmt.Fprintf(os.Stderr, " θ=%.3f sd=%.3f", x.theta, x.deviation)
			}
		case *pilot:
			if x.local != nil && x.global != nil {
				fmt.Fprintf(os.Stderr, " step=%.2f wide=%d dirs=%d terms", x.step, len(x.global.paths), len(x.local.directions))
				for _, e := range []expansions{x.local.mean, x.local.logSD, x.local.lower} {
					for _, q := range e {
						fmt.Fprint(os.Stderr, " ", len(q.terms))
					}
					fmt.Fprint(os.Stderr, " |")
				}
			}
		case report:
			fmt.Fprintf(os.Stderr, " steps=%.1f acc=%.2f div=%d cor=%.2f mean=%.1f var=%.1f", x.steps, x.acceptance, x.divergences, x.correlation, x.mean, x.variance)
		default:
			fmt.Fprintf(os.Stderr, " %v", x)
		}
	}
	fmt.Fprintln(os.Stderr)
}
