package svi

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Stein kernels between particles x and y at distance d. Names and defaults follow NumPyro.
const (
	RBF    = "rbf"    // exp(−d²/h), with h = median(d²) / log N
	IMQ    = "imq"    // 1/√(1 + d²)
	Linear = "linear" // x·y + 1, after centring the particles
	// RandomFeature is the mean of cos(w·(x − y)) over fixed random w, whose expectation is RBF: Liu & Wang (2018),
	// "Stein variational gradient descent as moment matching". NumPyro uses different frequencies.
	RandomFeature = "random-feature"
	// Graphical is one RBF kernel per parameter array: Wang, Zeng & Liu (2018), "Stein variational message passing for
	// continuous graphical models".
	Graphical = "graphical"
	// ProbabilityProduct is exp(−½ Σ (μ − μ′)²/(σ² + σ′²)), the overlap of two normal guides: Jebara, Kondor & Howard
	// (2004), "Probability product kernels".
	ProbabilityProduct = "probability-product"
	// GaussNewton is exp(−mean (g·(x − y))²/2P), averaged over the particles' gradients g, which have P elements:
	// Maken, Ramos & Ott (2022), "Stein ICP for uncertainty estimation in point cloud matching".
	GaussNewton = "gauss-newton"
)

// SteinKernels returns the names of all Stein kernels.
func SteinKernels() []string {
	return []string{RBF, IMQ, Linear, RandomFeature, Graphical, ProbabilityProduct, GaussNewton}
}

// weighted is a term of a sum of kernels.
type weighted struct {
	kernel string
	weight float64
}

// parseKernels parses one kernel or a weighted sum such as "rbf=3,linear=0.5", like NumPyro's MixtureKernel. "" means
// RBF.
func parseKernels(text string) (out []weighted, err error) {
	if text == "" {
		text = RBF
	}
	for entry := range strings.SplitSeq(text, ",") {
		name, number, has := strings.Cut(entry, "=")
		w := weighted{strings.TrimSpace(name), 1}
		if !slices.Contains(SteinKernels(), w.kernel) {
			return nil, message.Errorf("--stein %s: want one of %s, or a sum as in rbf=3,linear=1", text, strings.Join(SteinKernels(), ", "))
		}
		if has {
			if w.weight, err = strconv.ParseFloat(strings.TrimSpace(number), 64); err != nil || !(w.weight > 0) || math.IsInf(w.weight, 0) {
				return nil, message.Errorf("--stein %s: want a positive number as the weight of %s", text, w.kernel)
			}
		}
		out = append(out, w)
	}
	return out, nil
}

// usesKernel reports whether a kernel is a term of the configured Stein kernel.
func (c Config) usesKernel(kernel string) bool {
	all, _ := parseKernels(c.Stein)
	return slices.ContainsFunc(all, func(w weighted) bool { return w.kernel == kernel })
}

// gram returns the kernel matrix of the particles x f[N, P], and for each particle the repulsion: the sum of the
// kernel's gradients with respect to the other argument. slopes, f[N, P], are the particles' own gradients. Quantities
// derived from all particles, such as the bandwidth, are treated as constants.
func gram(kernel string, x, slopes tensor.Value) (pairs, apart tensor.Value) {
	n, p := x.Dim(0), x.Dim(1)
	switch kernel {
	case Linear:
		return x.MatMul(x.Transpose()).Add(1), x.Mul(float64(n))
	case IMQ:
		pairs = squaredDistances(x).Add(1).Rsqrt()
		return pairs, radialRepulsion(x, pairs.Mul(pairs.Square()))
	case RandomFeature:
		return randomFeatureGram(x)
	case ProbabilityProduct:
		return probabilityProductGram(x.Slice(1, 0, p/2), x.Slice(1, p/2, p))
	case GaussNewton:
		along := x.MatMul(slopes.Transpose())
		pairs = squaredDistances(along).Div(float64(-2 * n * p)).Exp()
		return pairs, radialRepulsion(along, pairs.Div(float64(n*p))).MatMul(slopes)
	}
	d := squaredDistances(x)
	width := medianBandwidth(d)
	pairs = d.Div(width).Neg().Exp()
	return pairs, radialRepulsion(x, pairs.Mul(2).Div(width))
}

// squaredDistances returns the squared distances between all pairs of rows.
func squaredDistances(x tensor.Value) tensor.Value {
	lengths := x.Square().Sum(1)
	return lengths.ExpandDims(1).Add(lengths).Sub(x.MatMul(x.Transpose()).Mul(2)).Clamp(0, math.Inf(1))
}

// minBandwidth, the machine epsilon of f32, keeps the bandwidth positive.
const minBandwidth = 1.0 / (1 << 23)

// medianBandwidth returns the RBF bandwidth h for the given squared distances.
func medianBandwidth(squares tensor.Value) tensor.Value {
	n := squares.Dim(0)
	return ravel(squares).Sort(0).At(n * n / 2).Div(filled(squares, float64(n)).Log()).Add(minBandwidth)
}

// radialRepulsion returns the repulsion of a kernel that is a function of d², given −2 times its derivative.
func radialRepulsion(x, slope tensor.Value) tensor.Value {
	return x.Mul(slope.Sum(1).ExpandDims(1)).Sub(slope.MatMul(x))
}

// randomFeatureGram is gram for RandomFeature. It uses one fixed frequency per particle.
func randomFeatureGram(x tensor.Value) (pairs, apart tensor.Value) {
	n := x.Dim(0)
	w := fixedKey(x).Normal(n, x.Dim(1)).Mul(tensor.Div(2, medianBandwidth(squaredDistances(x))).Sqrt())
	angles := x.MatMul(w.Transpose())
	cos, sin := angles.Cos(), angles.Sin()
	pairs = cos.MatMul(cos.Transpose()).Add(sin.MatMul(sin.Transpose()))
	return pairs.Div(float64(n)), sin.Mul(cos.Sum(0)).Sub(cos.Mul(sin.Sum(0))).MatMul(w).Div(float64(n))
}

// probabilityProductGram is gram for ProbabilityProduct, given the means and log scales of normal guides.
func probabilityProductGram(loc, logScale tensor.Value) (pairs, apart tensor.Value) {
	variance, off := logScale.Mul(2).Exp(), loc.ExpandDims(1).Sub(loc)
	pull := off.Div(variance.ExpandDims(1).Add(variance))
	pairs = off.Mul(pull).Sum(2).Mul(-0.5).Exp()
	each := pairs.ExpandDims(2).Mul(pull)
	return pairs, tensor.Concat(1, each.Sum(1), each.Mul(pull).Mul(variance).Sum(1))
}
