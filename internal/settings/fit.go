package settings

// FitKernel is the kernel of variational inference: its warmup optimises a guide (a variational approximation), and its
// draws come from the guide.
const FitKernel = "svi"

// Fit holds the settings of variational inference, with the same fields as svi.Config. Most defaults depend on the
// guide and the model, and have rules in package plan.
type Fit struct {
	Guide        string  `json:"guide" help:"variational family that approximates the posterior"`
	Steps        int     `json:"steps" in:"[1,1000000000]" help:"number of optimiser steps; for coupling, of training draws"`
	Importance   int     `json:"importance" in:"[1,1000000]" help:"importance resampling: choose each draw from this many"`
	GuideSites   string  `json:"guide_sites" arg:"sites" auto:"all" help:"sites that the guide covers, separated by commas; the others get a normal guide. For list: 'multivariate: mu tau, delta: sigma'"`
	Paths        int     `json:"paths" in:"[1,1000]" help:"number of Pathfinder paths"`
	GuideRank    int     `json:"guide_rank" in:"[1,1000000]" help:"rank of the low-rank and batched-low-rank guides"`
	Flows        int     `json:"flows" in:"[1,32]" help:"number of stacked normalising flows"`
	Hidden       int     `json:"hidden" in:"[1,4096]" help:"hidden units per layer (iaf) or per parameter (bnaf), or number of terms, 4 or 5 (coupling)"`
	GuideStart   string  `json:"guide_start" help:"initialisation of the guide"`
	Optimiser    string  `json:"optimiser" help:"optimisation algorithm"`
	LearningRate float64 `json:"learning_rate" in:"(0,)" help:"initial learning rate"`
	Schedule     string  `json:"schedule" help:"learning rate schedule"`
	Clip         float64 `json:"clip" in:"(0,)" auto:"no clipping" help:"maximum norm of the gradient"`
	Loss         string  `json:"loss" help:"objective: an estimator of the ELBO, or the Rényi bound"`
	Alpha        float64 `json:"alpha" in:"(,)" auto:"0" help:"order of the Rényi bound"`
	Particles    int     `json:"particles" in:"[1,1000000]" help:"number of draws per estimate of the loss, or of Stein particles"`
	Annealing    int     `json:"annealing" in:"[1,1000]" help:"number of annealing (leapfrog) steps of the dais guides"`
	Params       string  `json:"params" help:"whether the model's Param sites are optimised"`
	Stein        string  `json:"stein" auto:"rbf" help:"Stein kernel: rbf, imq, linear, random-feature, graphical, probability-product, gauss-newton, or a sum such as rbf=3,linear=1; a custom guide uses particles only if this is given"`
}

// A fit is one chain with as many draws as a default run has in total. Each of its warmup iterations is a round of
// optimiser steps, whose loss is stored.
const (
	fitDraws  = 4000
	fitRounds = 100
)

// Fitting returns the settings with the defaults of variational inference instead of those of sampling.
func (s Settings) Fitting() Settings {
	d := Default()
	s.Kernel, s.Chains, s.Draws, s.Thin, s.Warmup, s.SaveWarmup = FitKernel, 1, fitDraws, 1, fitRounds, true
	s.TargetAccept, s.StepSize, s.Metric, s.Adapt = 0, 0, d.Metric, d.Adapt
	return s
}

// samplingOnly are the general settings that do not apply to a fit, or that it sets itself.
var samplingOnly = map[string]bool{
	"kernel": true, "warmup": true, "save-warmup": true, "thin": true, "target-accept": true, "metric": true, "adapt": true, "step-size": true,
}

// Offered reports whether the setting has a flag: in drey fit if fit is true, and otherwise in drey run.
func (d *Definition) Offered(fit bool) bool {
	if d.Help == "" {
		return false
	}
	if fit {
		return d.Belongs(FitKernel) && !samplingOnly[d.Name]
	}
	return len(d.Of) != 1 || !TraitsOf(d.Of[0]).Variational
}
