// Package settings defines the choices that the draws of a run depend on, each once: name, type, default, limits and a line of help.
// Flags, run.json and what travels to workers are made from these definitions.
//
// A field's tags: json is its name, with dashes for underscores that of its flag; default and in, an interval in mathematicians'
// notation, hold where a user says nothing and for what a user says; help is a line for people, without which nobody can choose it;
// blocks says that a kernel has it in a Gibbs block too. The kernel table in kernels.go says which kernels have it.
package settings

// Settings are the choices of a run.
type Settings struct {
	Chains    int    `json:"chains" default:"4" in:"[1,1048576]" help:"number of chains"`
	Warmup    int    `json:"warmup" default:"1000" in:"[0,)" help:"warmup transitions a chain; auto: 1000 at most, and fewer where chains are ready sooner"`
	Draws     int    `json:"draws" default:"1000" in:"[0,)" help:"kept draws a chain"`
	Thin      int    `json:"thin" default:"1" in:"[1,)" help:"transitions for each kept draw"`
	Kernel    string `json:"kernel" default:"nuts" help:"how chains move"`
	Precision string `json:"precision" help:"of the model's numbers; mixed: f32 for what runs over rows of data"`
	Engine    string `json:"engine" default:"auto" help:"what runs the model"`
	// Reduce is on in new runs, and off in those from before there was the choice.
	Reduce bool `json:"reduce" default:"true" help:"read all rows of the data in each step, where sums of them would do"`
	// Batch is the number of chains that a call of the engine advances; 0, the default, is 1 on engines that run a chain as fast
	// alone, and on XLA's as many as there are, up to a width beyond which no more is gained. It changes no draw but by
	// XLA's rounding.
	Batch int `json:"batch,omitempty" in:"[1,)" help:"chains that a call of the engine advances (default: 1, a few where data are large, many on xla)"`
	// TargetAccept is what the step size is adapted to; 0, the default, is the kernel's own.
	TargetAccept float64    `json:"target_accept" in:"(0,1)" help:"acceptance rate that the step size is adapted to (default: 0.9, 0.8 with low-rank, directions and diag-windows; hmcecs 0.6 with 1,000 rows a parameter; mala, barker, slice and the ensembles have their own)"`
	Kernels      `json:"-"` // those of the kernel are in run.json too: see MarshalJSON
	Metric       string     `json:"metric" default:"auto" help:"inverse mass matrix that warmup finds; auto: low-rank or directions for nuts where it pays, dense for surrogate and hmcecs where parameters are few, else a diagonal"`
	// Adapt says whether chains adapt together. Pooled, warmup ends before Warmup transitions when the chains have converged.
	Adapt        string   `json:"adapt,omitempty" default:"auto" help:"warmup of all chains together or of each alone; auto: together with low-rank, directions and diag-windows, else from 16 chains on"`
	StepSize     float64  `json:"step_size" in:"(0,)" help:"fixed step size (default: found in warmup)"`
	InitStrategy string   `json:"init_strategy" default:"uniform" help:"where sites start that the file of --init has no values for"`
	SaveWarmup   bool     `json:"save_warmup" help:"store the warmup draws too"`
	Save         []string `json:"save,omitempty" arg:"sites" help:"sites to store, separated by commas (default: all)"`
	Exclude      []string `json:"exclude,omitempty" arg:"sites" help:"sites not to store"`
}

// Kernels are the settings of all kernels. A kernel looks at its own.
type Kernels struct {
	Fit

	MaxTreeDepth     int     `json:"max_tree_depth" blocks:"too" default:"10" in:"[1,20]" help:"of nuts and those that use it: doublings of a trajectory at most"`
	TrajectoryLength float64 `json:"trajectory_length" blocks:"too" default:"6.283185307179586" in:"(0,)" help:"of hmc, in units of time"`
	TrajectoryJitter float64 `json:"trajectory_jitter" blocks:"too" in:"[0,1)" help:"of hmc: relative half width of a random factor"`
	// ShortenSteps is on in new runs whose target is the kernel's own; those of earlier versions have none.
	ShortenSteps bool `json:"shorten_steps" help:"of nuts and those that use it: shorter steps if warmup goes on to diverge (default: unless --target-accept is given)"`
	// HalveSteps says whether steps that would go wrong are made in shorter ones: Yes or No. "" leaves it to drey; a run from before there was the choice has
	// steps of one size.
	HalveSteps string `json:"halve_steps" help:"of nuts: where a step would go wrong make it in shorter ones, as in the neck of a funnel (default: but on xla)"`
	// WholeWarmup is off in runs from before there was the choice: chains that adapt together ended warmup when they had converged.
	WholeWarmup bool `json:"whole_warmup" help:"make all transitions of --warmup, also where chains that adapt together are ready before (default: where --warmup is given, with fewer than 16 chains)"`
	// Transitions is 0 in runs from before there was the setting, whose chains move on the expansion themselves.
	Transitions int `json:"transitions" in:"[1,)" help:"of surrogate: transitions on the expansion between two passes over the rows (default: 5, fewer where more than 200 numbers reach them)"`
	// ShareRows says whether rows of the data are summed outside of the chains, by all cores or workers together: yes or no. "" leaves it to drey; a run
	// from before there was the choice has its rows in the chains.
	ShareRows string `json:"share_rows" help:"of nuts and other plain kernels: cores, or workers, share each pass over the rows, for several chains at once (default: where rows are many)"`
	// Subsample is a plate and how many of its rows estimate the likelihood of all; "" is what model.Subsample says in the model, or a choice.
	Subsample     string `json:"subsample,omitempty" help:"of hmcecs, PLATE=M: so many rows of a plate estimate the likelihood of all (default: 1,000 of the largest)"`
	Blocks        int    `json:"blocks" default:"20" in:"[1,)" help:"of hmcecs: parts of the subsample, of which a draw replaces one"`
	Proxy         string `json:"proxy" default:"taylor2" help:"of hmcecs: what stands in for each row"`
	Inner         string `json:"inner" default:"nuts" help:"of hmcecs: how chains move under an estimate"`
	MaxExpansions int    `json:"max_expansions" blocks:"too" default:"100" in:"[1,10000]" help:"of slice and ess: widths that an interval grows by at most"`
	// Gibbs is blocks as ParseBlocks reads them. The kernels that have the setting are those that can take turns with others.
	Gibbs string `json:"gibbs,omitempty" arg:"sites" help:"other kernels for some sites, as in 'discrete: z, slice: a b'"`
	// BlockSums says whether kernels that take turns have sums of rows that hold while the others stand still: Yes or No. "" leaves it to drey, which makes it
	// Yes where there are such; a run that has "" has none.
	BlockSums string `json:"block_sums,omitempty" help:"of gibbs: a kernel begins its turn with sums of the rows that hold while the others stand still (default: where there are such)"`
	// OwnElements is on in new runs whose kernels take turns: the one with the * may move its sites alone. Before, it always moved a spare number for each other element too.
	OwnElements      bool    `json:"own_elements,omitempty"`
	DiscreteProposal string  `json:"discrete_proposal,omitempty" help:"what is proposed to a discrete site that chains draw; the first unless another is given"`
	DiscreteUpdates  int     `json:"discrete_updates" in:"[1,1048576]" help:"of mixedhmc: updates of single discrete elements in a trajectory (default: one of each)"`
	Replicas         int     `json:"replicas" blocks:"too" in:"[3,1024]" help:"of tempering: densities from a wide one to the posterior (default: 6 + 5√parameters, 64 at most)"`
	SpreadReplicas   bool    `json:"spread_replicas" help:"of tempering: the replicas of a chain move on all cores or workers at once, which pays where a gradient takes 0.1 ms or more"`
	Reach            float64 `json:"reach" blocks:"too" default:"10" in:"(0,)" help:"of tempering and smc: how far from 0 modes are looked for at least, on unconstrained space"`
	// Reference is "" where it is left to drey, and in runs from before there was the choice, whose particles begin wide.
	Reference  string `json:"reference" help:"of smc: particles begin where the prior lies, or as wide as --reach says (default: prior, if it can be drawn from)"`
	Population int    `json:"population" blocks:"too" default:"1000" in:"[16,1048576]" help:"of smc: particles of each chain"`
	Walkers    int    `json:"walkers" blocks:"too" in:"[4,4096]" help:"of sa, aies and ess: size of each chain's ensemble (default: 4 a parameter, 16 at least)"`
	Move       string `json:"move" blocks:"too" default:"conjugate" help:"of aies: how a walker proposes: conjugate, differential, stretch, or several with weights, as in differential=3,stretch=1"`
	Direction  string `json:"direction" blocks:"too" default:"conjugate" help:"of ess: along what a walker moves: conjugate, differential, gaussian, kde, random, or several, as with --move"`
}

// Words of settings that say whether drey does something, where it is left to drey unless one is given.
const (
	Yes = "yes"
	No  = "no"
)

// Default returns the defaults.
func Default() Settings {
	var s Settings
	for _, d := range All() {
		d.reset(&s)
	}
	return s
}
