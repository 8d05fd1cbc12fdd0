// Package plan decides how a model is sampled, as a database plans a query. [Facts] describe the model, its data and the
// machine, and [Decide] is a pure function from them and the user's [Config] to a [Plan]: the form of the likelihood, the
// transport map, the kernel, the metric and the warmup, with a reason for each choice and each rejected alternative.
//
// Some facts are costly, such as whether a map passes its checks. A plan that depends on one names it in Plan.Next. Package
// prepared then has it measured and asks again, and finally builds the programs that the plan describes.
//
// A new way to sample is one more row of candidates (kernel.go), and a new default one more rule (defaults.go).
// docs/adr/0076-one-planner.md has the reasons and the measurements.
package plan
