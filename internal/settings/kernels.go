package settings

// StandardTargetAcceptance is the target acceptance rate of kernels that have no optimum of their own.
const StandardTargetAcceptance = 0.9

// stanTargetAcceptance is the default of Stan's adapt_delta.
const stanTargetAcceptance = 0.8

// kernelTable has one row for each kernel, in the order of --help. It is the only place that knows how kernels differ:
// other code asks for a trait, never for a name. Package chain has the implementation of each row.
var kernelTable = []KernelTraits{
	{
		Name: "nuts", Settings: []string{"max-tree-depth", "shorten-steps", "halve-steps", "share-rows"},
		TargetAcceptance: StandardTargetAcceptance, PooledMetricTarget: stanTargetAcceptance, UsesModelTarget: true,
		ShortensSteps: true, Metric: CorrelatedMetric, Gibbs: true, GibbsPadding: 16,
		Trajectory: TreeTrajectory, DivergesBelow: stanTargetAcceptance, SuggestsSurrogate: true,
	},
	{
		Name: "hmc", Settings: []string{"trajectory-length", "trajectory-jitter", "shorten-steps", "share-rows"},
		TargetAcceptance: StandardTargetAcceptance, ShortensSteps: true, Gibbs: true,
		Trajectory: FixedTrajectory, DivergesBelow: stanTargetAcceptance,
	},
	{
		Name: "mala", Settings: []string{"share-rows"},
		TargetAcceptance: 0.574, // Roberts & Rosenthal (1998)
		Gibbs:            true, NoBlockSums: true,
	},
	{
		Name: "slice", Settings: []string{"max-expansions", "share-rows"},
		TargetAcceptance: 0.5, // as many expansions as contractions: Tibbits, Groendyke, Haran & Liechty (2014)
		GradientFree:     true, Gibbs: true,
	},
	{
		Name: "hmcecs",
		Settings: []string{
			"max-tree-depth", "trajectory-length", "trajectory-jitter", "shorten-steps", "subsample", "blocks", "proxy", "inner",
		},
		TargetAcceptance: StandardTargetAcceptance,
		// In regressions with 2 to 54 columns, rates of 0.55 to 0.65 gave the highest ESS per gradient, 1.4 times that of 0.9.
		LargeSubsampleTarget: 0.6,
		Likelihood:           SubsampledLikelihood, DivergesBelow: 1,
	},
	{
		Name: "surrogate", Settings: []string{"max-tree-depth", "shorten-steps", "transitions"},
		TargetAcceptance: StandardTargetAcceptance, ShortensSteps: true,
		Likelihood: SurrogateLikelihood, Trajectory: TreeTrajectory,
	},
	{
		Name: "barker", Settings: []string{"share-rows"},
		TargetAcceptance: 0.4, // as in NumPyro's BarkerMH
		Metric:           CorrelatedMetric, Gibbs: true, NoBlockSums: true, NoDivergenceCheck: true,
	},
	{
		Name: "mams", Settings: []string{"share-rows"},
		TargetAcceptance: StandardTargetAcceptance, Metric: CorrelatedMetric, Gibbs: true, Trajectory: AdaptedTrajectory,
	},
	{
		Name: "tempering", Settings: []string{"max-tree-depth", "replicas", "spread-replicas", "reach"},
		TargetAcceptance: StandardTargetAcceptance, Metric: GradientMetric, Tempering: ParallelTempering,
		Population: true, Gibbs: true, NoBlockSums: true, Trajectory: TreeTrajectory,
	},
	{
		Name: "smc", Settings: []string{"max-tree-depth", "reach", "reference", "population"},
		TargetAcceptance: StandardTargetAcceptance, Metric: GradientMetric, Tempering: SequentialTempering,
		Population: true, Gibbs: true, NoBlockSums: true, Trajectory: TreeTrajectory,
	},
	{
		Name:             "elliptical",
		TargetAcceptance: StandardTargetAcceptance, NoStepSize: true, Metric: NoMetric, GradientFree: true,
		Gibbs: true, NoDivergenceCheck: true,
	},
	{
		Name: "sa", Settings: []string{"walkers"},
		TargetAcceptance: StandardTargetAcceptance, NoStepSize: true, Metric: NoMetric, GradientFree: true,
		Population: true, Gibbs: true, NoBlockSums: true, NoDivergenceCheck: true,
	},
	{
		Name: "aies", Settings: []string{"walkers", "move"},
		TargetAcceptance: 0.25, Metric: NoMetric, GradientFree: true, Population: true, Gibbs: true, NoDivergenceCheck: true,
	},
	{
		Name: "ess", Settings: []string{"max-expansions", "walkers", "direction"},
		TargetAcceptance: 0.5, Metric: NoMetric, GradientFree: true, Population: true, Gibbs: true, NoDivergenceCheck: true,
	},
	{
		Name: "mixedhmc", Settings: []string{"trajectory-length", "trajectory-jitter", "discrete-updates"},
		TargetAcceptance: StandardTargetAcceptance, Gibbs: true, MovesDiscrete: true,
	},
	{
		Name:             "chees",
		TargetAcceptance: 0.8, Metric: CorrelatedMetric, Gibbs: true, Trajectory: AdaptedTrajectory,
	},
	{
		Name:             "laps",
		TargetAcceptance: StandardTargetAcceptance, Metric: CorrelatedMetric, Gibbs: true, Trajectory: AdaptedTrajectory,
	},
	{Name: FitKernel, Settings: []string{"share-rows"}, Variational: true},
}
