package main

// This file finds the names that Stan, NumPyro and PyMC have for drey's distributions.

import (
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// stanDistribution is a row of the Stan front end's table of distributions.
type stanDistribution struct {
	name string
	call string // the equivalent in package dist, with the placeholders of library.Distribution.Go
}

// stanNames returns the Stan distributions that drey convert translates to each constructor of package dist.
func stanNames(root string) (map[string][]stanDistribution, error) {
	files, err := parseFiles(token.NewFileSet(), filepath.Join(root, "internal/frontend/stan/library/dist_*.go"))
	if err != nil {
		return nil, err
	}
	names := map[string][]stanDistribution{}
	for _, file := range files {
		for node := range ast.Preorder(file) {
			if row, ok := node.(*ast.CompositeLit); ok {
				d := stanDistribution{stringField(row, "Name"), stringField(row, "Go")}
				if constructor, _, ok := strings.Cut(d.call, "("); ok && d.name != "" {
					names[constructor] = append(names[constructor], d)
				}
			}
		}
	}
	if len(names) == 0 {
		return nil, errors.New("found no rows in the table of Stan's distributions")
	}
	return names, nil
}

// stringField returns the string literal that a struct literal gives a field, or "".
func stringField(literal *ast.CompositeLit, field string) string {
	for _, element := range literal.Elts {
		pair, ok := element.(*ast.KeyValueExpr)
		if !ok {
			continue
		}
		key, isName := pair.Key.(*ast.Ident)
		value, isLiteral := pair.Value.(*ast.BasicLit)
		if isName && isLiteral && key.Name == field {
			text, _ := strconv.Unquote(value.Value) // "" unless it is a string
			return text
		}
	}
	return ""
}

var placeholder = regexp.MustCompile(`[$@][1-9]`)

// translation returns both calls with the parameters a, b, …, as in "weibull(a, b) is Weibull(b, a)".
func (d stanDistribution) translation() string {
	letters := strings.Split("abcdefghi", "")
	count := 0
	call := placeholder.ReplaceAllStringFunc(d.call, func(p string) string {
		i := int(p[1] - '1')
		count = max(count, i+1)
		return letters[i]
	})
	call = strings.NewReplacer("$0", "dim", "$Y", "totalCount").Replace(call)
	return fmt.Sprintf("`%s(%s)` is `%s`", d.name, strings.Join(letters[:count], ", "), call)
}

// numpyroNames returns NumPyro's names for each constructor, from the table that integration/manual checks against NumPyro's list.
func numpyroNames(root string) (map[string][]string, error) {
	const page = "docs/internals/numpyro-names.md"
	text, err := os.ReadFile(filepath.Join(root, page))
	if err != nil {
		return nil, err
	}
	names := map[string][]string{}
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\| `(\\w+)` \\| `\\w+` \\|$").FindAllStringSubmatch(string(text), -1) {
		names[row[2]] = append(names[row[2]], row[1])
	}
	if len(names) == 0 {
		return nil, errors.New("found no rows in " + page)
	}
	return names, nil
}

// pymcNames has PyMC's names of the same families, separated by spaces. No code translates between the two, since a
// PyMC model is exported with PyMC's own log densities.
var pymcNames = map[string]string{
	"AR": "AR", "AsymmetricLaplace": "AsymmetricLaplace", "Bernoulli": "Bernoulli", "BernoulliLogits": "Bernoulli",
	"Beta": "Beta", "BetaBinomial": "BetaBinomial", "Binomial": "Binomial", "BinomialLogits": "Binomial", "CAR": "CAR",
	"Categorical": "Categorical", "CategoricalLogits": "Categorical", "Cauchy": "Cauchy", "Censored": "Censored",
	"Chi2": "ChiSquared", "Delta": "DiracDelta", "Dirichlet": "Dirichlet", "DirichletMultinomial": "DirichletMultinomial",
	"DiscreteUniform": "DiscreteUniform", "DiscreteWeibull": "DiscreteWeibull", "EulerMaruyama": "EulerMaruyama",
	"ExGaussian": "ExGaussian", "Exponential": "Exponential", "Gamma": "Gamma", "GaussianRandomWalk": "GaussianRandomWalk",
	"Geometric": "Geometric", "Gumbel": "Gumbel", "HalfCauchy": "HalfCauchy", "HalfNormal": "HalfNormal",
	"HurdleGamma": "HurdleGamma", "HurdleLogNormal": "HurdleLogNormal", "HurdleNegativeBinomial2": "HurdleNegativeBinomial",
	"HurdlePoisson": "HurdlePoisson", "HyperGeometric": "HyperGeometric", "ICAR": "ICAR", "ImproperUniform": "Flat HalfFlat",
	"InverseGamma": "InverseGamma", "Kumaraswamy": "Kumaraswamy", "LKJ": "LKJCorr", "Laplace": "Laplace",
	"LogNormal": "LogNormal", "Logistic": "Logistic", "LogitNormal": "LogitNormal", "MatrixNormal": "MatrixNormal",
	"MixtureGeneral": "Mixture", "MixtureSameFamily": "Mixture NormalMixture", "Multinomial": "Multinomial",
	"MultivariateNormal": "MvNormal", "MultivariateNormalPrecision": "MvNormal", "MultivariateNormalTril": "MvNormal",
	"MultivariateStudentT": "MvStudentT", "NegativeBinomial2": "NegativeBinomial", "Normal": "Normal",
	"OrderedLogistic": "OrderedLogistic", "OrderedProbit": "OrderedProbit", "Pareto": "Pareto", "Poisson": "Poisson",
	"SkewNormal": "SkewNormal", "StudentT": "StudentT", "Triangular": "Triangular", "Truncated": "Truncated TruncatedNormal",
	"Uniform": "Uniform", "VonMises": "VonMises", "Wald": "Wald", "Weibull": "Weibull", "Wishart": "Wishart",
	"ZeroInflatedNegativeBinomial2": "ZeroInflatedNegativeBinomial", "ZeroInflatedPoisson": "ZeroInflatedPoisson",
	"ZeroSumNormal": "ZeroSumNormal",
}
