package formula

import (
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// kinship has the levels of few's column three, out of order, and one more. Its variances are 4.
const kinship = ",c,d,a,b\nc,4,2,1,0\nd,2,4,1,0\na,1,1,4,3\nb,0,0,3,4\n"

var withMatrix = "\nmatrix \"A.csv\" " + strconv.Quote(kinship)

var relatedFormulas = []string{
	"y ~ (1 | gr(three, cov = A)) + (1 | three); centred",
	`y ~ (1 + x + price | gr(three, cov = "A.csv"))`,
	"y ~ (x || gr(three, cov = A.csv))",
	"y ~ (1 | p | gr(three, cov = A)); sigma ~ (1 | p | gr(three, cov = A)); centred",
}

func TestRelatedLevelsAreThoseOfTheData(t *testing.T) {
	for _, text := range relatedFormulas {
		if got := manifestOf(t, text+withMatrix, few()).Coords["three"]; strings.Join(got, "") != "abc" {
			t.Errorf("%s: levels %v", text, got)
		}
	}
}

// TestRelatedSlopes checks the effects L·Z·(diag(sd)·C)ᵀ, whose covariance is A ⊗ Σ, with both factors worked by hand.
func TestRelatedSlopes(t *testing.T) {
	root := math.Sqrt(1.75)
	l := [][]float64{{2}, {1.5, root}, {0.5, -0.75 / root, math.Sqrt(3.75 - 0.5625/1.75)}}
	z := []float64{0.3, -1, 2, 0.7, -0.4, 1.1}
	want, prior := 0.0, 0.0
	for i := range y {
		var u, v float64
		for j, weight := range l[three[i]] {
			u, v = u+weight*z[2*j], v+weight*z[2*j+1]
		}
		want += normal(y[i], 2*u+3*(0.6*u+0.8*v)*x[i], 1)
	}
	for _, v := range z {
		prior += normal(v, 0, 1)
	}
	got := densities(t, "y ~ 0 + (1 + x | gr(three, cov = A)); prior sigma ~ constant(1)"+withMatrix, few(),
		at{"sd_three": {2, 3}, "cor_three": {0.6}, "r_three": z})
	if math.Abs(got["y"]-want) > 1e-10 || math.Abs(got["r_three_base"]-prior) > 1e-10 {
		t.Errorf("log densities %v, want %v and the prior %v", got, want, prior)
	}
}

func TestRelatedPriorIsInUnitsOfTheMatrix(t *testing.T) {
	data := model.Data{"y": []float64{1, 0, 0, 1}, "three": few()["three"]}
	width := func(group string) float64 {
		_, b := built(t, "y ~ (1 | "+group+"); family bernoulli"+withMatrix, data)
		text := b.summaries[len(b.summaries)-1].prior
		x, err := strconv.ParseFloat(strings.TrimSuffix(strings.TrimPrefix(text, "HalfNormal("), ")"), 64)
		if err != nil {
			t.Fatal(err)
		}
		return x
	}
	if plain, related := width("three"), width("gr(three, cov = A)"); related != plain/2 {
		t.Errorf("the prior's scale is %v, want half of %v", related, plain)
	}
}

func TestRelatedErrors(t *testing.T) {
	matrix := func(text string) string {
		return "y ~ (1 | gr(three, cov = B))\nmatrix \"B.csv\" " + strconv.Quote(text)
	}
	for text, want := range map[string]string{
		"y ~ (1 | gr(three, cov = nowhere))":                          "cannot read the matrix file nowhere.csv",
		"y ~ (1 | gr(three, cov = solve(A)))":                         "cov takes the name of a matrix file",
		"y ~ (1 | gr(three, by = g, cov = A))":                        "together with by",
		"y ~ (1 | gr(mm(three, g), cov = A))":                         "together with mm()",
		"y ~ (1 | p | gr(three, cov = A)); sigma ~ (1 | p | three)":   "differ in cov",
		matrix(",a,b\na,1,0\nb,0,1"):                                  "three has 1 level that B.csv lacks: c",
		matrix(",a,b\na,0,1\nb,1,0"):                                  `B.csv: line 2: the matrix is not positive definite: the variance of "a" is 0`,
		matrix(",a,b\na,1,2\nb,2,1"):                                  `B.csv: line 3: the matrix is not positive definite: the levels before "b"`,
		matrix(",a,b,c\na,0.3,0.1,0.4\nb,0.1,0.7,0.8\nc,0.4,0.8,1.2"): `B.csv: line 4: the matrix is not positive definite`,
	} {
		f, err := Read(text + withMatrix)
		if err == nil {
			_, err = f.New(model.F64, "m", few())
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", text, err, want)
		}
	}
}

// TestRelatedLargeMatrix checks that levels beyond those that are factored when the file is read are still checked.
func TestRelatedLargeMatrix(t *testing.T) {
	const n = 450
	var file strings.Builder
	for i := range n {
		row := slices.Repeat([]string{"0"}, n)
		row[i] = "1"
		if i >= n-2 { // the last two levels are identical
			copy(row[n-2:], []string{"1", "1"})
		}
		file.WriteString("g" + strconv.Itoa(i) + "," + strings.Join(row, ",") + "\n")
	}
	f, err := Read("y ~ (1 | gr(id, cov = B))\nmatrix \"B.csv\" " + strconv.Quote(file.String()))
	if err != nil {
		t.Fatal(err)
	}
	compile := func(levels ...string) error {
		m, err := f.New(model.F64, "m", model.Data{"y": []float64{1, 2, 4}, "id": levels})
		if err == nil {
			_, err = model.Compile(m, model.Options{})
		}
		return err
	}
	if err := compile("g0", "g449", "g449"); err != nil {
		t.Error(err)
	}
	const want = "line 450: the matrix is not positive definite"
	if err := compile("g0", "g448", "g449"); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v, want %q", err, want)
	}
}

func TestRelatedNumbersMatchByValue(t *testing.T) {
	text := "y ~ (1 | gr(id, cov = B))\nmatrix \"B.csv\" " + strconv.Quote(",1e+05,07\n1e+05,1,0.5\n07,0.5,1")
	m := manifestOf(t, text, model.Data{"y": []float64{1, 2, 4}, "id": []float64{7, 100000, 7}})
	if got := m.Coords["id"]; len(got) != 2 {
		t.Errorf("levels %v", got)
	}
}

// TestStoredMatrix checks that a run's formula needs no matrix file, and never reads one.
func TestStoredMatrix(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("A.csv", []byte(kinship), 0o666); err != nil {
		t.Fatal(err)
	}
	const text = "y ~ (1 | gr(three, cov = A))"
	if _, err := ReadStored(text); err == nil {
		t.Error("a stored formula read a file")
	}
	f, err := Read(text)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove("A.csv"); err != nil {
		t.Fatal(err)
	}
	stored, err := ReadStored(f.Stored())
	if err != nil || stored.Stored() != f.Stored() || AsWritten(f.Stored()) != text {
		t.Fatalf("%v, from\n%s", err, f.Stored())
	}
	m, err := stored.New(model.F64, "m", few())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := m.WithRows(model.Data{"three": []string{"d"}}, true); err != nil {
		t.Errorf("a level without rows: %v", err)
	}
	if _, err := m.WithRows(model.Data{"three": []string{"z"}}, true); err == nil || !strings.Contains(err.Error(), "A.csv lacks: z") {
		t.Errorf("a level outside the matrix: %v", err)
	}
}
