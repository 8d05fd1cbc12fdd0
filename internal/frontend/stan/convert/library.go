package convert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// The patterns for built-in functions, keyed by name. The key of an overloaded function includes its number of
// arguments.
var (
	elementwise = map[string]string{
		"exp": "@1.Exp()", "log": "@1.Log()", "sqrt": "@1.Sqrt()", "square": "@1.Square()", "abs": "@1.Abs()", "inv": "@1.Reciprocal()", "inv_sqrt": "@1.Rsqrt()",
		"inv_logit": "@1.Sigmoid()", "log1p": "@1.Log1p()", "log1m": "@1.Neg().Log1p()", "expm1": "@1.Expm1()", "log1p_exp": "@1.Softplus()", "tanh": "@1.Tanh()",
		"sin": "@1.Sin()", "cos": "@1.Cos()", "tan": "@1.Tan()", "lgamma": "@1.Lgamma()", "tgamma": "@1.Lgamma().Exp()", "logit": "@1.Log().Sub(@1.Neg().Log1p())",
		"log10 1": "@1.Log().Div(math.Ln10)", "log2 1": "@1.Log().Div(math.Ln2)", "inv_square": "@1.Square().Reciprocal()", "floor": "@1.Floor()", "ceil": "@1.Ceil()",
		"asin": "@1.Atan2(tensor.Sub(1, @1.Square()).Sqrt())", "atan": "@1.Atan2(1)", "erf": "@1.Erf()", "erfc": "@1.Erfc()", "Phi": "dist.Normal(0, 1).CDF(@1)", "inv_Phi": "dist.Normal(0, 1).ICDF(@1)", "inv_cloglog": "@1.Exp().Neg().Expm1().Neg()",
		"Phi_approx": "@1.Square().Mul(0.07056).Add(1.5976).Mul($1).Sigmoid()", "log_inv_logit": "@1.Neg().Softplus().Neg()", "log1m_inv_logit": "@1.Softplus().Neg()",
		"log1m_exp": "@1.Expm1().Neg().Log()", "step": "@1.Ge(0).Float()", "int_step": "@1.Gt(0).Float()", "is_nan": "@1.IsNaN().Float()", "to_int": "@1.Trunc()",
		"pow": "@1.Pow($2)", "fmax": "@1.Max($2)", "fmin": "@1.Min($2)", "max 2": "@1.Max($2)", "min 2": "@1.Min($2)", "atan2": "@1.Atan2($2)", "fmod": "@1.Rem($2)",
		"log_sum_exp 2": "@1.LogAddExp($2)", "log_diff_exp": "@2.Sub($1).Expm1().Neg().Log().Add($1)", "log_mix 3": "@1.Log().Add($2).LogAddExp(@1.Neg().Log1p().Add($3))",
		"lchoose": lchooseName + "(@1, @2)", "lbeta": lbetaName + "(@1, @2)",
		"pi": "tensor.Lift(math.Pi)", "e": "tensor.Lift(math.E)", "not_a_number": notANumber, "positive_infinity": "tensor.Lift(math.Inf(1))", "negative_infinity": "tensor.Lift(math.Inf(-1))",
	}
	// containers are the functions of whole vectors and matrices. #1 is the first argument as a Go int.
	containers = map[string]string{
		"sum": "@1.Sum()", "mean": "@1.Mean()", "prod": "@1.Prod()", "max 1": "@1.MaxOver()", "min 1": "@1.MinOver()", "log_sum_exp 1": "@1.LogSumExp()",
		"variance": variance, "sd": variance + ".Sqrt()", "dot_product": "@1.Dot($2)", "dot_self": "@1.Square().Sum()", "rows_dot_product": "@1.Mul($2).Sum(-1)",
		"softmax": "@1.Softmax(-1)", "log_softmax": "@1.Sub(@1.LogSumExp(-1).ExpandDims(-1))", "cumulative_sum": "@1.Cumsum(-1)", "sort_asc": "@1.Sort(0)", "reverse": "@1.Reverse(0)",
		"cholesky_decompose": "@1.Cholesky()", "inverse": "linalg.Inverse($1)", "inverse_spd": "linalg.Inverse($1)", "matrix_exp": "linalg.Exp($1)",
		"diag_pre_multiply": "@1.ExpandDims(-1).Mul($2)", "diag_post_multiply": "@1.Mul($2)", "diag_matrix": "@1.Diag()", "diagonal": "@1.Diagonal()",
		"quad_form_diag": "@1.Mul(@2.Outer($2))", "add_diag": "@1.Add(tensor.Eye(@1.Dim(0)).Mul($2))", "identity_matrix": "tensor.Eye(#1)",
		"multiply_lower_tri_self_transpose": "@1.Tril(0).MatMul(@1.Tril(0).Transpose())", "tcrossprod": "@1.MatMul(@1.Transpose())", "crossprod": "@1.Transpose().MatMul($1)",
		"rep_vector": "@1.BroadcastTo(#2)", "rep_row_vector": "@1.BroadcastTo(#2)", "rep_matrix 3": "@1.BroadcastTo(#2, #3)", "zeros_vector": "tensor.Full(0.0, #1)",
		"ones_vector": "tensor.Full(1.0, #1)", "head": "@1.Slice(0, 0, #2)", "tail": "@1.Slice(0, @1.Dim(0)-#2, @1.Dim(0))", "segment": "@1.Slice(0, #2-1, #2-1+#3)",
		"gp_exp_quad_cov 3": "gp.SquaredExponential($3).Scale($2).Matrix($1)", "gp_exp_quad_cov 4": "gp.SquaredExponential($4).Scale($3).Between($1, $2)",
	}
)

const variance = "@1.Sub(@1.Mean()).Square().Sum().Div(float64(@1.Size() - 1))"

func (w *writer) exprs(list []syntax.Expr) []code {
	out := make([]code, len(list))
	for i, e := range list {
		out[i] = w.expr(e)
	}
	return out
}

func (w *writer) call(e *syntax.Call) code {
	if x := w.odeCall(e); x != nil {
		return *x
	}
	if e.PassesFunction() {
		refuse(e.Pos, "this call of %s", e.Name)
	}
	if name, suffix := library.SplitSuffix(e.Name); e.UserFunc == nil && builtin(name).Go != "" && suffix != "" {
		return w.distributionCall(e, name, suffix)
	}
	if by, ok := asIndices(e); ok {
		return w.indexed(&syntax.Indexed{X: e.Args[0], Indices: by})
	}
	args := w.exprs(e.Args)
	if e.UserFunc != nil {
		return w.callUser(e.Pos, e.UserFunc, args)
	}
	patternIn := func(all map[string]string) string { return all[e.Name] + all[fmt.Sprint(e.Name, " ", len(args))] }
	rows := slices.ContainsFunc(args, func(a code) bool { return a.perRow })
	if p := patternIn(elementwise); p != "" && (len(args) == 1 || !rows || e.Type().IsScalar()) && (e.Name != "log_mix" || e.Args[0].Type().IsScalar()) {
		return expand(p, args...)
	}
	p := patternIn(containers) + shapePattern(e)
	for i, a := range args {
		if size := fmt.Sprint("#", i+1); a.isGoNumber {
			p = strings.ReplaceAll(p, size, a.text)
		}
	}
	if p == "" || rows || strings.Contains(p, "#") {
		refuse(e.Pos, "this call of %s", e.Name)
	}
	out := expand(p, args...)
	out.isGoNumber = slices.Contains([]string{"size", "num_elements", "rows", "cols"}, e.Name)
	return out
}

// asIndices returns the indices that a call of a slicing function is equivalent to.
func asIndices(e *syntax.Call) ([]syntax.Index, bool) {
	span := func(from, count syntax.Expr) syntax.Index {
		sum, last := &syntax.Binary{Op: "+", X: from, Y: count}, &syntax.Binary{Op: "-", Y: &syntax.Number{Value: 1, IsInt: true}}
		last.X = sum
		for _, x := range []syntax.Expr{sum, last, last.Y} {
			x.SetType(from.Type())
		}
		return syntax.Index{Pos: e.Pos, Range: true, From: from, To: last}
	}
	switch a := e.Args; {
	case e.UserFunc != nil:
	case e.Name == "row":
		return []syntax.Index{{Expr: a[1]}}, true
	case e.Name == "col":
		return []syntax.Index{{Range: true}, {Expr: a[1]}}, true
	case e.Name == "sub_col":
		return []syntax.Index{span(a[1], a[3]), {Expr: a[2]}}, true
	case e.Name == "sub_row":
		return []syntax.Index{{Expr: a[1]}, span(a[2], a[3])}, true
	case e.Name == "block":
		return []syntax.Index{span(a[1], a[3]), span(a[2], a[4])}, true
	}
	return nil, false
}

// shapePattern returns the pattern of a function whose code depends on the types of its arguments, or "".
func shapePattern(e *syntax.Call) string {
	if len(e.Args) == 0 {
		return ""
	}
	t := e.Args[0].Type()
	matrix, row := t.Is(syntax.Matrix), t.Is(syntax.RowVector)
	switch name := fmt.Sprint(e.Name, " ", len(e.Args)); {
	case name == "num_elements 1" || name == "size 1" && matrix:
		return "@1.Size()"
	case name == "size 1" && t.Rank() > 0 || name == "rows 1" && !row:
		return "@1.Dim(0)"
	case name == "cols 1" && !t.Is(syntax.Vector):
		return "@1.Dim(-1)"
	case matrix && slices.Contains([]string{"to_vector 1", "to_row_vector 1", "to_array_1d 1"}, name):
		return "@1.Transpose().Reshape(-1)"
	case matrix && name == "transpose 1", name == "to_vector_array 1", name == "to_matrix 1" && t.Rank() == 2 && t.Kind == syntax.Vector:
		return "@1.Transpose()"
	case name == "to_array_1d 1" && t.Rank() > 1:
		return "@1.Reshape(-1)"
	case slices.Contains([]string{"to_vector 1", "to_row_vector 1", "to_array_1d 1", "to_array_2d 1", "to_row_vector_array 1", "transpose 1"}, name), name == "to_matrix 1" && t.Rank() == 2:
		return "@1"
	case name == "to_matrix 3" && t.Rank() == 1:
		return "@1.Reshape(#3, #2).Transpose()"
	case name == "rep_matrix 2" && row:
		return "@1.BroadcastTo(#2, @1.Dim(0))"
	case name == "rep_matrix 2":
		return "@1.BroadcastTo(#2, @1.Dim(0)).Transpose()"
	case e.Name == "rep_array":
		sizes := []string{"#2", "#3", "#4"}[:len(e.Args)-1]
		for axis := range t.Rank() {
			sizes = append(sizes, fmt.Sprintf("@1.Dim(%d)", axis))
		}
		return "@1.BroadcastTo(" + strings.Join(sizes, ", ") + ")"
	case e.Name == "append_row" || e.Name == "append_col" || e.Name == "append_array":
		axis, parts := 0, ""
		if e.Name == "append_col" && e.Type().Is(syntax.Matrix) {
			axis = 1
		}
		for i, a := range e.Args {
			if parts += fmt.Sprint(", @", i+1); a.Type().Rank() < e.Type().Rank() {
				parts += fmt.Sprintf(".ExpandDims(%d)", axis)
			}
		}
		return fmt.Sprint("tensor.Concat(", axis, parts, ")")
	}
	return ""
}

// distributionCall converts a call of a log density or CDF.
func (w *writer) distributionCall(e *syntax.Call, name, suffix string) code {
	method := map[string]string{"_lcdf": "LogCDF", "_lccdf": "LogSF", "_cdf": "LogCDF"}[suffix]
	if suffix == "_rng" || len(e.Args) == 0 {
		refuse(e.Pos, "this call of %s", e.Name)
	} else if method == "" {
		method = "LogProb"
	}
	t := &syntax.Tilde{Pos: e.Pos, Variate: e.Args[0], Name: name, Args: e.Args[1:]}
	out := expand("$1."+method+"(@2)", w.distribution(t), w.variate(t))
	if repeated := slices.ContainsFunc(e.Args, func(a syntax.Expr) bool { return !a.Type().IsScalar() }); repeated && out.perRow {
		refuse(e.Pos, "a vector in each step of a loop")
	} else if repeated {
		out.text += ".Sum()"
	}
	if suffix == "_cdf" {
		out.text += ".Exp()"
	}
	return out
}
