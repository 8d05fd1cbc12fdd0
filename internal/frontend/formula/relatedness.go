package formula

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/model"
)

// gr(g, cov = A): a known covariance between the levels of a grouping factor, such as a phylogeny or a pedigree.

// relatedness is the matrix of a file.
type relatedness struct {
	*model.Covariance
	file     string
	variable expr
}

// matrixFileName returns the file that the argument cov names. A bare name, which brms looks up in data2, is a CSV file.
func matrixFileName(cov *node) string {
	switch {
	case cov.op == "column" && !strings.HasSuffix(strings.ToLower(cov.name), ".csv"):
		return cov.name + ".csv"
	case cov.op != "column" && cov.op != "text":
		fail(cov.at, `cov takes the name of a matrix file in quotes: gr(species, cov = "phylogeny.csv")`)
	}
	return cov.name
}

// relatednessOf returns the matrix of a random effect, if it has one. The fitted rows and those to predict must have
// only its levels.
func (b *builder) relatednessOf(g randomEffect, by *column) relatedness {
	if g.cov == nil {
		return relatedness{}
	}
	if by.field.Index != "" {
		fail(g.cov.at, "cov is not supported together with mm(): remove one of them")
	}
	file := matrixFileName(g.cov)
	r := relatedness{b.files.find(matrixFile, file).(*model.Covariance), file, b.fileVariable(matrixFile, file, by)}
	if err := r.require(by, by.levels); err != nil {
		fail(g.cov.at, "%v", err)
	}
	b.checks = append(b.checks, func(rows model.Data) error {
		a, _ := by.groupsIn(rows) // an unusable column is reported when it is bound
		if err := r.require(by, a.Groups); err != nil {
			return fmt.Errorf("%w and fit the model again", err)
		}
		return nil
	})
	return r
}

// require returns an error unless the matrix has all the levels.
func (r relatedness) require(by *column, levels []string) error {
	unknown := slices.DeleteFunc(slices.Clone(levels), func(level string) bool { return r.Variance(level) > 0 })
	if len(unknown) == 0 {
		return nil
	}
	return fmt.Errorf("%s has %s that %s lacks: %s (the matrix has %s): correct the spelling, or add rows and columns to the file",
		by.field.Name, phrase.Count(len(unknown), "level"), r.file, phrase.Names(unknown), phrase.Names(r.Levels()))
}

// relativeTo divides the scales of default priors by the root of the levels' mean variance, so that the prior of the
// effects does not depend on the units of the matrix.
func (b *builder) relativeTo(r relatedness, by *column, widths []float64) []float64 {
	total := 0.0
	for _, level := range by.levels {
		total += r.Variance(level)
	}
	scaled := make([]float64, len(widths))
	for i, width := range widths {
		scaled[i] = b.rounded(width / math.Sqrt(total/float64(len(by.levels))))
	}
	return scaled
}
