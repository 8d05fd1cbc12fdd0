// Command sparse-regression finds sparse main effects and pairwise interactions.
package main

import (
	"github.com/drey-sampler/drey"
	sparseregression "github.com/drey-sampler/drey/examples/sparse-regression"
)

func main() { drey.Main(sparseregression.SparseRegression, drey.DataFunc(sparseregression.Data)) }
