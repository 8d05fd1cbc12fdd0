package library

import (
	"cmp"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// fromOne are the families whose values are categories, which count from 1 in Stan.
var fromOne = []string{"categorical", "categorical_logit", "ordered_logistic", "ordered_probit"}

// vector is a family of vectors or matrices, or one with such parameters.
type vector struct {
	name, takes, draws string
	discrete           bool
	event              int // axes of a value
	make               func(a []*lanes.Value, p []tensor.Value) dist.Distribution
}

var vectors = []vector{
	{"multi_normal", "lines, lines, matrix -> real", "line, matrix -> vector; lines, matrix -> []vector", false, 1, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.MultivariateNormal(p[0], p[1])
	}},
	{"multi_normal_cholesky", "lines, lines, matrix -> real", "line, matrix -> vector; lines, matrix -> []vector", false, 1, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.MultivariateNormalTril(p[0], p[1])
	}},
	{"multi_normal_prec", "lines, lines, matrix -> real", "line, matrix -> vector; lines, matrix -> []vector", false, 1, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.MultivariateNormalPrecision(p[0], p[1])
	}},
	{"multi_student_t", "lines, real, lines, matrix -> real", "real, line, matrix -> vector; real, lines, matrix -> []vector", false, 1, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.MultivariateStudentT(p[0], p[1], p[2].Cholesky())
	}},
	{"multi_student_t_cholesky", "lines, real, lines, matrix -> real", "real, line, matrix -> vector; real, lines, matrix -> []vector", false, 1, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.MultivariateStudentT(p[0], p[1], p[2])
	}},
	{"dirichlet", "lines, lines -> real", "vector -> vector", false, 1, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution { return dist.Dirichlet(p[0]) }},
	{"lkj_corr", "matrix, real -> real", "int, real -> matrix", false, 2, func(a []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.LKJ(a[0].Shape[len(a[0].Shape)-1], p[0])
	}},
	{"lkj_corr_cholesky", "matrix, real -> real", "int, real -> matrix", false, 2, func(a []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.LKJCholesky(a[0].Shape[len(a[0].Shape)-1], p[0])
	}},
	{"wishart", "matrix, real, matrix -> real", "real, matrix -> matrix", false, 2, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution { return dist.Wishart(p[0], p[1]) }},
	{"inv_wishart", "matrix, real, matrix -> real", "real, matrix -> matrix", false, 2, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.InverseWishart(p[0], p[1])
	}},
	{"wishart_cholesky", "matrix, real, matrix -> real", "real, matrix -> matrix", false, 2, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.WishartCholeskyTril(p[0], p[1])
	}},
	{"inv_wishart_cholesky", "matrix, real, matrix -> real", "real, matrix -> matrix", false, 2, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.InverseWishartCholeskyTril(p[0], p[1])
	}},
	{"categorical", "ints, vector -> real", "vector -> int", true, 0, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution { return dist.Categorical(p[0]) }},
	{"categorical_logit", "ints, vector -> real", "vector -> int", true, 0, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution { return dist.CategoricalLogits(p[0]) }},
	{"ordered_logistic", "int, real, vector -> real; []int, real, vector -> real; []int, vector, vector -> real; []int, vector, []vector -> real", "real, vector -> int", true, 0,
		func(_ []*lanes.Value, p []tensor.Value) dist.Distribution { return dist.OrderedLogistic(p[0], p[1]) }},
	{"ordered_probit", "int, real, vector -> real; []int, real, []vector -> real; []int, real, vector -> real; []int, vector, vector -> real; []int, vector, []vector -> real", "real, vector -> int", true, 0,
		func(_ []*lanes.Value, p []tensor.Value) dist.Distribution { return dist.OrderedProbit(p[0], p[1]) }},
	{"multinomial", "[]int, vector -> real", "vector, int -> []int", true, 1, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.Multinomial(p[1], p[0])
	}},
	{"multinomial_logit", "[]int, vector -> real", "vector, int -> []int", true, 1, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.MultinomialLogits(p[1], p[0])
	}},
	{"dirichlet_multinomial", "[]int, vector -> real", "vector, int -> []int", true, 1, func(_ []*lanes.Value, p []tensor.Value) dist.Distribution {
		return dist.DirichletMultinomial(p[0], p[1])
	}},
}

func (f vector) density(s *lanes.Space, a []*lanes.Value) Density {
	p := make([]tensor.Value, len(a))
	like := FindFamily(f.name).align(s, a, p)
	if slices.Contains(fromOne, f.name) {
		p[0] = s.Indices(a[0], 0).Reshape(p[0].Shape()...)
	}
	if f.discrete && f.event == 1 && len(a) == 2 { // how many trials there are, which _rng is told
		p = append(p, s.Tensor(sumOf(s, a[0])))
	}
	d := f.make(a, p[1:])
	if own := a[0].Shape[len(a[0].Shape)-f.event:]; a[0].Type.Kind != syntax.Unknown && !slices.Equal(own, d.Event()) {
		lanes.Fail("sizes differ: the value has %s, and the distribution %s", lanes.Sizes(own), lanes.Sizes(d.Event()))
	}
	if slices.Contains(fromOne, f.name) {
		n := p[len(p)-1].Dim(-1)
		if strings.HasPrefix(f.name, "ordered") {
			n++
		}
		d = categories{d, n}
	}
	return Density{Dist: d, Y: p[0], Like: like}
}

// categories is a distribution of 0 … n-1 as one of 1 … n.
type categories struct {
	dist.Distribution
	n int
}

// Name is what the output calls it.
func (categories) Name() string { return "categories" }

func (d categories) Support() dist.Constraint            { return dist.IntegerInterval(1, d.n) }
func (d categories) LogProb(x tensor.Value) tensor.Value { return d.Distribution.LogProb(x.Sub(1)) }

func (d categories) Sample(k rng.Key, sample ...int) tensor.Value {
	return d.Distribution.Sample(k, sample...).Add(1)
}

// Defined is for dist.Integral.
func (d categories) Defined() tensor.Value {
	if i, ok := d.Distribution.(dist.Integral); ok {
		return i.Defined()
	}
	return tensor.Lift(true)
}

// sumOf returns the sum of counts in their own lanes, whatever the present ones are.
func sumOf(s *lanes.Space, counts *lanes.Value) *lanes.Value {
	own := *s
	own.Lanes = counts.Lanes
	return own.Sum(counts)
}

// axes returns how many of an argument's dimensions belong to one value of the distribution.
func (f vector) axes(i int, v *lanes.Value) int {
	switch {
	case i == 0:
		return f.event
	case v.Type.Kind == syntax.Matrix:
		return 2
	case v.Type.Kind == syntax.Vector || v.Type.Kind == syntax.RowVector:
		if slices.Contains([]string{"ordered_logistic", "ordered_probit"}, f.name) && i == 1 {
			return 0 // a location for each value
		}
		return 1
	}
	return 0
}

// glm is a family whose location is a linear predictor.
type glm struct {
	name, takes, of string
}

const glmTakes = "ints, matrix, some, vector -> real; ints, row_vector, some, vector -> real"

var linear = []glm{
	{"normal_id_glm", "some, matrix, some, vector, some -> real; some, row_vector, some, vector, some -> real", "normal"},
	{"bernoulli_logit_glm", glmTakes, "bernoulli_logit"},
	{"binomial_logit_glm", "ints, ints, matrix, some, vector -> real; ints, ints, row_vector, some, vector -> real", "binomial_logit"},
	{"poisson_log_glm", glmTakes, "poisson_log"},
	{"neg_binomial_2_log_glm", "ints, matrix, some, vector, some -> real; ints, row_vector, some, vector, some -> real", "neg_binomial_2_log"},
	{"categorical_logit_glm", "ints, matrix, vector, matrix -> real; ints, row_vector, vector, matrix -> real", "categorical_logit"},
	{"ordered_logistic_glm", "ints, matrix, vector, vector -> real; ints, row_vector, vector, vector -> real", "ordered_logistic"},
}

func (f glm) density(s *lanes.Space, a []*lanes.Value) Density {
	own := *s // terms are made when their loops are over
	own.Lanes = nil
	for _, v := range a {
		own.Lanes = cmp.Or(v.Lanes, own.Lanes)
	}
	s = &own
	base := FindFamily(f.of)
	switch f.of {
	case "ordered_logistic": // x, beta, cutpoints
		return base.density(s, []*lanes.Value{a[0], s.Product(a[1], a[2]), a[3]})
	case "categorical_logit": // alpha is one of each category
		eta := s.Product(a[1], a[3])
		logits := s.Together([]*lanes.Value{eta, a[2]}, eta.Type, eta.Shape, func(v []tensor.Value) tensor.Value {
			if eta.Type.Kind == syntax.Matrix {
				return v[0].Add(v[1].ExpandDims(-2))
			}
			return v[0].Add(v[1])
		})
		if eta.Type.Kind == syntax.Matrix {
			return rowwise(s, a[0], logits)
		}
		return base.density(s, []*lanes.Value{a[0], logits.As(syntax.Of(syntax.Vector))})
	}
	a, _ = f.arguments(s, a, make([]bool, len(a)))
	return base.density(s, a)
}

// matrix returns the place of the predictors among the arguments.
func (f glm) matrix() int {
	if f.of == "binomial_logit" {
		return 2
	}
	return 1
}

// arguments returns those of the family that has the linear predictor in the place of predictors, intercept and coefficients, and which of them vary.
func (f glm) arguments(s *lanes.Space, a []*lanes.Value, varies []bool) ([]*lanes.Value, []bool) {
	x := f.matrix()
	terms := listed([]*lanes.Value{s.Product(a[x], a[x+2]), a[x+1]})
	return slices.Concat(a[:x], []*lanes.Value{s.Binary("+", terms[0], terms[1])}, a[x+3:]),
		slices.Concat(varies[:x], []bool{slices.Contains(varies[x:x+3], true)}, varies[x+3:])
}

// rowwise is categorical_logit with a row of logits for each value.
func rowwise(s *lanes.Space, y, logits *lanes.Value) Density {
	return FindFamily("categorical_logit").density(s, []*lanes.Value{y, logits.As(syntax.ArrayOf(syntax.Of(syntax.Vector), 1))})
}
