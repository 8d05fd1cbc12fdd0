package settings

// FitKernel is the kernel of fits: its warmup finds a guide, and its draws are the guide's.
const FitKernel = "svi"

// Fit are the settings of fits, field by field those of svi.Config. What is not said is chosen once the model is known.
type Fit struct {
	Guide        string  `json:"guide" help:"what stands in for the posterior (default: normal)"`
	Steps        int     `json:"steps" in:"[1,1000000000]" help:"of the optimiser (default: until the loss has settled); of coupling: draws of its chain (default: 1,500 or more)"`
	Importance   int     `json:"importance" in:"[1,1000000]" help:"correct the draws: each is chosen among so many by their importance (default: 1, of pathfinder its paths)"`
	GuideSites   string  `json:"guide_sites" arg:"sites" help:"sites that the guide is for, separated by commas; the others get the guide normal (default: all); of list as in 'multivariate: mu tau, delta: sigma'"`
	Paths        int     `json:"paths" in:"[1,1000]" help:"of pathfinder (default: 4)"`
	GuideRank    int     `json:"guide_rank" in:"[1,1000000]" help:"of low-rank and batched-low-rank (default: the square root of the number of parameters)"`
	Flows        int     `json:"flows" in:"[1,32]" help:"of iaf and bnaf: one after another (default: 3 and 1)"`
	Hidden       int     `json:"hidden" in:"[1,4096]" help:"of iaf: units of a layer (default: 8 to 64); of bnaf: for each parameter (default: 8); of coupling: its terms, 4 or 5 (the default)"`
	GuideStart   string  `json:"guide_start" help:"where the guide begins (default: pathfinder, with a subsampled plate or a Param init)"`
	Optimiser    string  `json:"optimiser" help:"default: adam; lbfgs for delta, laplace and pathfinder; marquardt for coupling"`
	LearningRate float64 `json:"learning_rate" in:"(0,)" help:"at first (default: 0.05, of flows 0.005)"`
	Schedule     string  `json:"schedule" help:"how the learning rate falls (default: plateau, with --steps cosine)"`
	Clip         float64 `json:"clip" in:"(0,)" help:"length that longer gradients are cut to (default: none)"`
	Loss         string  `json:"loss" help:"the negative ELBO with one of its gradients, or Rényi's bound (default: path for normal guides, graph with discrete sites, else trace)"`
	Alpha        float64 `json:"alpha" in:"(,)" help:"of renyi: its order (default: 0)"`
	Particles    int     `json:"particles" in:"[1,1000000]" help:"draws that estimate the loss (default: 1, of renyi 2, of pathfinder 5); of stein and (a)svgd: how many there are (default: 10 and 50)"`
	Annealing    int     `json:"annealing" in:"[1,1000]" help:"of the guides of dais: leapfrog steps of a draw (default: 4)"`
	Params       string  `json:"params" help:"what becomes of each Param of the model (default: fitted)"`
	Stein        string  `json:"stein" help:"the kernel by which particles repel each other: rbf (the default), imq, linear, random-feature, graphical, probability-product, gauss-newton, or a sum as in rbf=3,linear=1; a guide of the model's own has particles only with one"`
}

// A fit is one chain with as many draws as a run has in all. Its warmup transitions are rounds of steps, whose losses are stored.
const (
	fitDraws  = 4000
	fitRounds = 100
)

// Fitting returns the settings with those that fits have by default in the place of those of sampling.
func (s Settings) Fitting() Settings {
	d := Default()
	s.Kernel, s.Chains, s.Draws, s.Thin, s.Warmup, s.SaveWarmup = FitKernel, 1, fitDraws, 1, fitRounds, true
	s.TargetAccept, s.StepSize, s.Metric, s.Adapt = 0, 0, d.Metric, d.Adapt
	return s
}

// ofSampling are settings of no kernel that mean nothing to a fit, or that it sets itself.
var ofSampling = map[string]bool{
	"kernel": true, "warmup": true, "save-warmup": true, "thin": true, "target-accept": true, "metric": true, "adapt": true, "step-size": true,
}

// Offered reports whether users choose the setting where they fit, or where they sample.
func (d *Definition) Offered(fit bool) bool {
	if d.Help == "" {
		return false
	}
	if fit {
		return d.Belongs(FitKernel) && !ofSampling[d.Name]
	}
	return len(d.Of) != 1 || !TraitsOf(d.Of[0]).Variational
}
