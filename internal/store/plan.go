package store

// Plan says how a run samples, and why.
type Plan struct {
	// Summary is the line that the run prints when it starts, after "plan: ".
	Summary string    `json:"summary"`
	Facts   PlanFacts `json:"facts"`
	// Choices are those of the likelihood, map, kernel, metric, warmup and thinning, in that order. A last one, gpu,
	// says why a GPU was not used.
	Choices []PlanChoice `json:"choices"`
	// WithoutEffect lists the settings that were given, and that the chosen kernel does not use.
	WithoutEffect []PlanAlternative `json:"without_effect,omitempty"`
	// MapUntried says that no transport map was tried, and that nothing known rules one out.
	MapUntried bool `json:"map_untried,omitempty"`
	// Drawback says why the kernel that was given does not suit the model; "" if nothing is known against it.
	Drawback string `json:"drawback,omitempty"`
}

// PlanFacts are the properties of a model and its data that a plan was made from.
type PlanFacts struct {
	Parameters int `json:"parameters"`      // on the unconstrained space
	Local      int `json:"local,omitempty"` // random effects and latent states among them; 0 if there are none, or if unknown
	Rows       int `json:"rows,omitempty"`  // read by each gradient, if they can be separated from the rest of the model
	// GradientSeconds is an upper bound from the program's operations, not a measurement. Older runs with a solver have 0.
	GradientSeconds Float `json:"gradient_seconds,omitempty"`
	DataBytes       int64 `json:"data_bytes,omitempty"` // in memory
	Parts           int   `json:"parts,omitempty"`      // of the rows, which as many cores can sum at once; 0 if they are not split
	// MapGradients is the number of gradients of all rows that a multilevel map and its pilot took; 0 for other maps.
	MapGradients int `json:"map_gradients,omitempty"`
}

// PlanChoice is one decision of a plan.
type PlanChoice struct {
	Topic    string            `json:"topic"`
	Value    string            `json:"value"`
	Reason   string            `json:"reason"`
	Rejected []PlanAlternative `json:"rejected,omitempty"`
}

// PlanAlternative is a value or a setting that a plan does not use.
type PlanAlternative struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}
