package cmdstan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/diag"
)

// diagnose reports problems in the chains' files, using the phrases that people search for in CmdStan's output.
func (c *invocation) diagnose(paths []string) error {
	all, err := readChainFiles(paths)
	if err != nil {
		return err
	}
	total, problems := len(all)*len(all[0].rows), 0
	verdict := func(bad bool, wrong, right string) {
		if bad {
			problems, right = problems+1, wrong
		}
		c.printf("%s\n\n", right)
	}
	count := func(name string, least float64) (n int, share string) {
		n = len(slices.DeleteFunc(slices.Concat(all.named(name)...), func(x float64) bool { return x < least }))
		return n, fmt.Sprintf("%d of %d (%.2f%%) transitions", n, total, 100*float64(n)/float64(total))
	}
	if energies := all.named("energy__"); energies != nil {
		depth := all[0].int("max_depth")
		n, share := count("treedepth__", float64(depth))
		c.printf("Checking sampler transitions treedepth.\n")
		verdict(n > 0, fmt.Sprintf("%s hit the maximum treedepth limit of %d, or 2^%[2]d leapfrog steps.\nThat is slow, not wrong: try a higher limit.", share, depth),
			"Treedepth satisfactory for all transitions.")
		n, share = count("divergent__", 1)
		c.printf("Checking sampler transitions for divergences.\n")
		verdict(n > 0, share+" ended with a divergence.\n"+all.divergenceLocation()+"The draws may miss a part of the posterior: try an adapt delta closer to 1, or reparameterize.", "No divergent transitions found.")
		least := slices.Min(diag.EBFMI(energies))
		c.printf("Checking E-BFMI - sampler transitions HMC potential energy.\n")
		verdict(least < diag.MinEBFMI, fmt.Sprintf("The E-BFMI, %.2f, is below the nominal threshold of %.2f: chains reach the tails slowly. Try to reparameterize.", least, diag.MinEBFMI), "E-BFMI satisfactory.")
	}
	var few, apart []string
	for place, name := range all[0].names {
		if strings.HasSuffix(name, "__") {
			continue
		}
		draws := all.column(place)
		if min(diag.ESSBulk(draws), diag.ESSTail(draws)) < 0.001*float64(total) {
			few = append(few, bracketed(name))
		}
		if splitRHat(draws) > 1.01 {
			apart = append(apart, bracketed(name))
		}
	}
	verdict(few != nil, "The following parameters had fewer than 0.001 effective draws per transition:\n  "+strings.Join(few, ", "),
		"Rank-normalized split effective sample size satisfactory for all parameters.")
	verdict(apart != nil, "The following parameters had rank-normalized split R-hat greater than 1.01:\n  "+strings.Join(apart, ", ")+"\nChains disagree: draw more, or give the parameters priors.",
		"Rank-normalized split R-hat values satisfactory for all parameters.")
	verdict(problems > 0, "Processing complete.", "Processing complete, no problems detected.")
	return nil
}
