package model

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/system/memo"
	"github.com/drey-sampler/drey/internal/text/delimited"
)

// Covariance is a known covariance matrix between named levels, such as a phylogenetic or a pedigree's relationship
// matrix, for [Related]. It is immutable and safe for concurrent use. It caches its Cholesky factors, so create it once,
// outside the model function.
type Covariance struct {
	matrix  delimited.Symmetric
	byName  map[string]int
	byValue map[float64]int                        // of the names that are numbers; -1 if several have the value
	factor  func(levels string) ([]float64, error) // the levels are joined by levelSeparator
}

const levelSeparator = "\x00"

// factoredAtOnce is the most levels that ParseCovariance factors, which takes cubic time. Data often use a small part of
// a published tree or a pedigree. A resource bound: some tens of milliseconds.
const factoredAtOnce = 400

// ParseCovariance reads the contents of a matrix file, as R's write.csv and write.table or pandas's to_csv write it. The
// levels' names are in the header, the first column or both. The matrix must be symmetric and positive definite. Errors
// name the line. Of a large matrix, it checks the variances and the first few hundred levels; a model checks the levels
// that it uses.
func ParseCovariance(text string) (*Covariance, error) {
	matrix, err := delimited.ReadSymmetric(text)
	if err != nil {
		return nil, err
	}
	a := &Covariance{matrix: matrix, byName: map[string]int{}, byValue: map[float64]int{}}
	for i, name := range matrix.Names {
		a.byName[name] = i
		if variance := a.Variance(name); variance <= 0 {
			return nil, delimited.AtLine(matrix.Lines[i], "the matrix is not positive definite: the variance of %q is %v; "+
				"give covariances, not distances", name, variance)
		}
		if x, ok := exactValue(name); ok {
			if _, twice := a.byValue[x]; twice {
				i = -1
			}
			a.byValue[x] = i
		}
	}
	a.factor = memo.Func(func(levels string) ([]float64, error) { return a.cholesky(strings.Split(levels, levelSeparator)) })
	if _, err := a.factorOf(matrix.Names[:min(len(matrix.Names), factoredAtOnce)]); err != nil {
		return nil, err
	}
	return a, nil
}

// MustParseCovariance is like ParseCovariance, but panics on an error. It is for package-level variables.
func MustParseCovariance(text string) *Covariance {
	a, err := ParseCovariance(text)
	if err != nil {
		panic("model: " + err.Error())
	}
	return a
}

// Levels returns the names of the rows.
func (a *Covariance) Levels() []string { return slices.Clone(a.matrix.Names) }

// Variance returns a level's entry on the diagonal, or 0 if the matrix lacks the level.
func (a *Covariance) Variance(level string) float64 {
	if i := a.row(level); i >= 0 {
		return a.matrix.Entries[i*len(a.matrix.Names)+i]
	}
	return 0
}

// String returns the matrix in CSV format. ParseCovariance reads it back exactly.
func (a *Covariance) String() string { return a.matrix.CSV() }

// row returns the index of a level, or -1. Numbers match however they are spelled: R writes 100000 as 1e+05.
func (a *Covariance) row(level string) int {
	if i, ok := a.byName[level]; ok {
		return i
	}
	if x, ok := exactValue(level); ok {
		if i, ok := a.byValue[x]; ok {
			return i
		}
	}
	return -1
}

// exactValue returns the number that a name spells, unless it is too large for a float64 to tell it from the next integer.
func exactValue(name string) (float64, bool) {
	x, err := strconv.ParseFloat(name, 64)
	return x, err == nil && max(x, -x) < 1<<53
}

// factorOf returns the Cholesky factor of the covariance between some levels, in row-major order. Callers share it.
func (a *Covariance) factorOf(levels []string) ([]float64, error) {
	return a.factor(strings.Join(levels, levelSeparator))
}

// leastPivot is the smallest share of its variance that a level must have apart from the earlier ones. Rounding errors
// leave a singular matrix with pivots of either sign, far below it.
const leastPivot = 1e-10

func (a *Covariance) cholesky(levels []string) ([]float64, error) {
	n, size := len(levels), len(a.matrix.Names)
	rows, l := make([]int, n), make([]float64, n*n)
	for i, level := range levels {
		if rows[i] = a.row(level); rows[i] < 0 {
			return nil, fmt.Errorf("the covariance matrix lacks the level %q: correct the spelling, or add a row and a column", level)
		}
		if j := slices.Index(rows[:i], rows[i]); j >= 0 {
			return nil, fmt.Errorf("the levels %q and %q match the same row of the covariance matrix: spell them as it does", levels[j], level)
		}
		for j := range i + 1 {
			l[i*n+j] = a.matrix.Entries[rows[i]*size+rows[j]]
		}
	}
	for j, level := range levels {
		variance, line := l[j*n+j], a.matrix.Lines[rows[j]]
		if pivot := lanes.Column(l, l, n, j); !(pivot*pivot > leastPivot*variance) {
			return nil, delimited.AtLine(line, "the matrix is not positive definite: the levels before %q leave it no variance of its own; "+
				"merge identical levels, write more digits, or add a small number to the diagonal", level)
		}
	}
	return l, nil
}
