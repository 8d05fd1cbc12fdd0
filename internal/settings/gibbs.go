package settings

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Kernel names that are not in the table of main kernels.
const (
	Auto     = "auto"     // drey chooses
	Discrete = "discrete" // for a block of discrete sites
	Own      = "own"      // for a block drawn from the model's own full conditional: model.Context.Conditional
)

// Block is a Gibbs block: a kernel, and the sites that it updates given all others.
type Block struct {
	Kernel string
	Sites  []string
}

// Traits returns the row of the block's kernel, or the zero row if there is no such kernel.
func (b Block) Traits() KernelTraits {
	if k := rowOf(blockTable, b.Kernel); k.Name != "" {
		return k
	}
	return rowOf(kernelTable, b.Kernel)
}

// TargetAccept returns the block's target acceptance rate and the reason for it, given the target of the main kernel.
// It is no setting, so workers derive it too, and stored runs depend on this rule.
func (b Block) TargetAccept(main float64) (rate float64, why string) {
	switch own := b.Traits().TargetAccept; {
	case own == 0:
		return 1, "it adapts no step size"
	case own >= StandardTargetAccept && main > own:
		return main, "a higher target of the main kernel also applies to Hamiltonian blocks"
	default:
		return own, "the kernel's own default"
	}
}

// BlockKernels returns the names of the kernels that a block other than the main one can have.
func BlockKernels() []string {
	names := KernelsWhere(func(k KernelTraits) bool { return k.Gibbs && !k.MovesDiscrete })
	for _, k := range blockTable {
		names = append(names, k.Name)
	}
	return names
}

// rest stands for the sites that no other block has.
const rest = "*"

// IsGibbs reports whether a kernel is written as gibbs(…).
func IsGibbs(kernel string) bool { return strings.HasPrefix(kernel, "gibbs") }

// SetKernel sets Kernel. For gibbs(nuts: *, slice: a b), Kernel is the kernel of the block with the * (nuts if there
// is none), and Gibbs is set to the other blocks.
func (s *Settings) SetKernel(text string) error {
	if !IsGibbs(text) {
		s.Kernel = text
		return nil
	}
	inner, opens := strings.CutPrefix(strings.TrimSpace(strings.TrimPrefix(text, "gibbs")), "(")
	inner, closes := strings.CutSuffix(inner, ")")
	if !opens || !closes || strings.TrimSpace(inner) == "" {
		return errors.New("want kernels and their sites, as in 'gibbs(nuts: *, discrete: z)'")
	}
	blocks, err := ParseBlocks(inner)
	if err != nil {
		return err
	}
	var others []string
	s.Kernel = BaseKernel
	for _, b := range blocks {
		switch {
		case !slices.Contains(b.Sites, rest):
			others = append(others, b.Kernel+": "+strings.Join(b.Sites, " "))
		case len(b.Sites) > 1 || b.Traits().SamplesDiscrete:
			return fmt.Errorf("%s: %s: the %s must stand alone, for the continuous sites in no other block", b.Kernel, strings.Join(b.Sites, " "), rest)
		default:
			s.Kernel = b.Kernel
		}
	}
	s.Gibbs = strings.Join(others, ", ")
	return nil
}

// ParseBlocks parses a list of blocks such as "discrete: z, slice: a b". Sites may also be separated by commas.
func ParseBlocks(text string) (blocks []Block, err error) {
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	seen := map[string]bool{}
	for part := range strings.SplitSeq(text, ",") {
		if kernel, sites, ok := strings.Cut(part, ":"); ok {
			blocks, part = append(blocks, Block{Kernel: strings.TrimSpace(kernel)}), sites
		}
		if len(blocks) == 0 || strings.TrimSpace(part) == "" {
			return nil, fmt.Errorf("%q: want a kernel, a colon and sites, as in 'slice: tau'", strings.TrimSpace(text))
		}
		for _, site := range strings.Fields(part) {
			if seen[site] {
				return nil, fmt.Errorf("%s is named twice: a site has one kernel", site)
			}
			b := &blocks[len(blocks)-1]
			b.Sites, seen[site] = append(b.Sites, site), true
		}
	}
	for _, b := range blocks {
		for _, element := range b.Sites {
			if site := SiteOfElement(element); site != element && seen[site] {
				return nil, fmt.Errorf("%s is named twice, also as part of %s: a site has one kernel", element, site)
			}
		}
	}
	return blocks, nil
}

// SiteOfElement returns x for x[3], and other names as they are.
func SiteOfElement(name string) string {
	if i := strings.LastIndexByte(name, '['); i > 0 && strings.HasSuffix(name, "]") {
		return name[:i]
	}
	return name
}

// Drawn returns the sites that their blocks sample rather than marginalise.
func (k Kernels) Drawn() []string {
	return k.sitesOf(func(t KernelTraits) bool { return t.SamplesDiscrete })
}

// Owned returns the sites that are drawn from the model's own full conditionals.
func (k Kernels) Owned() []string {
	return k.sitesOf(func(t KernelTraits) bool { return t.ExactConditional })
}

func (k Kernels) sitesOf(condition func(KernelTraits) bool) (sites []string) {
	blocks, _ := ParseBlocks(k.Gibbs) // validation reports the error
	for _, b := range blocks {
		if condition(b.Traits()) {
			sites = append(sites, b.Sites...)
		}
	}
	return sites
}
