package formula

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestSource checks that the Go source generated for formulas compiles and traces to the same programs, so the draws
// have the same bits.
func TestSource(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: it links a program")
	}
	all := []string{
		"y ~ C(three, helmert) * poly(x, 2) + S(g):ns(price, 2) + (1 + x + price | g); sigma ~ s(x, k = 4, by = g)", "y ~ t2(x, price, k = 4) + gp(x, price, k = 3)",
		"y ~ te(x, price, bs = c('cc', 'cr'), k = c(4, 3), by = g) + C(factor(x), poly) + ifelse(x > 1, 'a', three) + round(price, 1)",
		"g ~ I(1e6 * x) + (1 + three || g); family bernoulli(probit)", "three ~ bs(x); family categorical", "y ~ 0", "I(1e9 * y) ~ `type` + d + (1 | `1st`)",
		"y ~ x + unstr(three, g)", "Surv(little, y, x > 0) ~ price + strata(g)",
	}
	for _, c := range features {
		all = append(all, c.formula)
	}
	for _, c := range fieldFormulas {
		all = append(all, c[0]+withGraph)
	}
	for _, text := range relatedFormulas {
		all = append(all, text+withMatrix)
	}
	data := fewWithTimes()
	data["type"], data["d"], data["1st"] = data["x"], data["price"], []string{"\"\n", "\\", "*/", "*/"}
	var program, want strings.Builder
	program.WriteString(preamble)
	for i, text := range all {
		f, err := Read(text)
		if err != nil {
			t.Fatal(err)
		}
		source, err := f.Source(data, "few.csv", false)
		if err != nil {
			t.Fatal(err)
		}
		m, err := f.New(model.F64, "m", data)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(&want, i, digest(t, m))
		head, own, _ := strings.Cut(string(source.Main), "// Rows holds")
		own = regexp.MustCompile(`func main.*`).ReplaceAllString(own, "")
		for _, name := range []string{"dist", "gmrf", "gp", "regress", "tensor"} {
			if uses := regexp.MustCompile(`\b` + name + `\.[A-Z]`).MatchString(own); uses != strings.Contains(head, "pkg/"+name) {
				t.Errorf("%s: the import of %s is wrong in\n%s", text, name, source.Main)
			}
		}
		own = strings.NewReplacer("type Rows", fmt.Sprint("type Rows", i), "d Rows", fmt.Sprint("d Rows", i), "func Model", fmt.Sprint("func Model", i),
			"threeGraph", fmt.Sprint("threeGraph", i), "threeMatrix", fmt.Sprint("threeMatrix", i)).Replace(own)
		fmt.Fprintf(&program, "//%s\nfunc init() { show(%d, Model%[2]d, model.Data{%s}) }\n", own, i, literals(m.Columns))
	}
	path := filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(path, []byte(program.String()), 0o666); err != nil {
		t.Fatal(err)
	}
	if got, err := exec.Command("go", "run", path).CombinedOutput(); err != nil || string(got) != want.String() {
		t.Errorf("%v: Go makes\n%swant\n%s", err, got, want.String())
	}
}

// literals writes columns in Go.
func literals(columns []dataset.Column) (code string) {
	for _, c := range columns {
		code += fmt.Sprintf("%q: %#v, ", c.Name, c.Values().F64)
		if a := c.Values(); a.Groups != nil {
			code = strings.TrimSuffix(code, "[]float64(nil), ") + fmt.Sprintf("dataset.Array{Shape: %#v, I64: %#v, Groups: %#v}, ", a.Shape, a.I64, a.Groups)
		} else if a.Done != nil { // a logarithm, which is taken again
			code = strings.TrimSuffix(code, fmt.Sprintf("%#v, ", a.F64)) + "[]float64{1, 2, 3, 5}, "
		}
	}
	return code
}

const preamble = `package main

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/gmrf"
	"github.com/drey-sampler/drey/pkg/gp"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/regress"
	"github.com/drey-sampler/drey/pkg/tensor"
)

var NaN = math.NaN()

func show[D any](i int, f func(*model.Context, D), data model.Data) {
	m, err := model.New("m", tensor.F64, f, data)
	if err != nil {
		panic(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		panic(err)
	}
	fmt.Println(i, b.LogDensity.Digest())
}

func main() {}
`
