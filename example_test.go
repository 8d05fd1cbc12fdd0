package drey_test

import (
	"context"
	"fmt"
	"log"
	"math"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type Schools struct {
	Y     tensor.Value `drey:"y,optional"`
	Sigma tensor.Value `drey:"sigma"`
}

func EightSchools(c *model.Context, d Schools) {
	mu := c.Sample("mu", dist.Normal(0, 5))
	tau := c.Sample("tau", dist.HalfCauchy(5))
	school := c.Plate("school", d.Sigma.Dim(0))
	z := school.Sample("z", dist.Normal(0, 1))
	theta := school.Deterministic("theta", mu.Add(tau.Mul(z)))
	school.Observe("obs", dist.Normal(theta, d.Sigma), d.Y)
}

// Eight schools (Rubin 1981), sampled from code.
func Example() {
	y := []float64{28, 8, -3, 7, -1, 1, 18, 12}
	sigma := []float64{15, 10, 16, 11, 9, 11, 10, 18}
	post, err := drey.Sample(context.Background(), EightSchools, drey.Data{"y": y, "sigma": sigma},
		drey.Chains(4), drey.Draws(1000), drey.Seed(1))
	if err != nil {
		log.Fatal(err)
	}
	summary := post.Summary() // prints as a table
	mu := summary.Parameter("mu")
	fmt.Printf("mu = %.0f ± %.0f, converged: %t\n", mu.Mean, mu.SD, mu.RHat < 1.01)
	theta := post.Draws("theta")
	fmt.Println("theta:", theta.Shape(), theta.Dims())
	fmt.Println("chain 3, draw 999, school 0 is a number:", theta.At(3, 999, 0) == theta.Chains(0)[3][999])
	// Output:
	// mu = 4 ± 3, converged: true
	// theta: [4 1000 8] [school]
	// chain 3, draw 999, school 0 is a number: true
}

// The chains run on the workers of a cluster, such as one that drey up has started.
func ExampleCluster() {
	data := drey.Data{"y": []float64{28, 8, -3, 7, -1, 1, 18, 12}, "sigma": []float64{15, 10, 16, 11, 9, 11, 10, 18}}
	post, err := drey.Sample(context.Background(), EightSchools, data,
		drey.Cluster("nats://cluster.example.org:4222"), drey.Certs("certs/client"), drey.AutoChains())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(post.Summary())
}

// shopRows is a made-up table of two shops over 12 days.
func shopRows() string {
	text := "date,shop,sales\n"
	for i := range 24 {
		text += fmt.Sprintf("2026-03-%02d,%c,%.2f\n", 1+i/2, 'a'+i%2, float64(10+i/2+5*(i%2))+math.Sin(float64(i*i)))
	}
	return text
}

func shopData() drey.Data {
	data, err := drey.ParseData("shops.csv", []byte(shopRows()))
	if err != nil {
		log.Fatal(err)
	}
	return data
}

// The data grow by 1 a day, and shop b sells 5 more than shop a.
func ExamplePosterior_Effects() {
	ctx := context.Background()
	post, err := drey.Formula(ctx, "sales ~ date + shop", shopData(), drey.Chains(1), drey.Seed(testseed.Shift(1)))
	if err != nil {
		log.Fatal(err)
	}
	byShop, err := post.Effects(ctx, "shop", drey.EffectOptions{})
	if err != nil {
		log.Fatal(err)
	}
	byDate, err := post.Effects(ctx, "date", drey.EffectOptions{})
	if err != nil {
		log.Fatal(err)
	}
	b := byShop.Values[1]
	fmt.Printf("shop %s: %+.0f, each day: %+.0f\n", b.Value, b.Change.Mean, byDate.Slopes[0].Change.Mean)
	// Output: shop b: +5, each day: +1
}

func ExamplePosterior_Forecast() {
	ctx := context.Background()
	post, err := drey.Formula(ctx, "sales ~ date + shop", shopData(), drey.Chains(1), drey.Seed(testseed.Shift(1)))
	if err != nil {
		log.Fatal(err)
	}
	ahead, err := post.Forecast(ctx, 1)
	if err != nil {
		log.Fatal(err)
	}
	table, err := ahead.PredictionTable(ctx)
	if err != nil {
		log.Fatal(err)
	}
	for row := range table.Rows {
		fmt.Printf("%s %s %.0f\n", table.Column("date").Text[row], table.Column("shop").Text[row], table.Column("sales_mean").Values[row])
	}
	// Output:
	// 2026-03-13 a 22
	// 2026-03-13 b 27
}

type Measurements struct {
	Y tensor.Value `drey:"y"`
}

// NormalMean is conjugate: with n observations the posterior of mu is Normal(sum(y)/(n+1), 1/sqrt(n+1)).
func NormalMean(c *model.Context, d Measurements) {
	mu := c.Sample("mu", dist.Normal(0, 1))
	c.Plate("row", d.Y.Dim(0)).Observe("obs", dist.Normal(mu, 1), d.Y)
}

const normalMeanStan = `
data { int N; vector[N] y; }
parameters { real mu; }
model {
  mu ~ normal(0, 1);
  y ~ normal(mu, 1);
}`

func ExampleStan() {
	data := drey.Data{"N": 3, "y": []float64{1.5, 0.5, 2}}
	post, err := drey.Stan(context.Background(), normalMeanStan, data, drey.Seed(testseed.Shift(1)))
	if err != nil {
		log.Fatal(err)
	}
	mu := post.Summary().Parameter("mu")
	fmt.Printf("mu = %.1f ± %.1f\n", mu.Mean, mu.SD)
	// Output: mu = 1.0 ± 0.5
}

func ExampleSampleEach() {
	each, err := drey.SampleEach(context.Background(), NormalMean, map[string]drey.Data{
		"north": {"y": []float64{1.5, 0.5, 2}},
		"south": {"y": []float64{8, 7, 9}},
	}, drey.Seed(testseed.Shift(1)))
	if err != nil {
		log.Fatal(err)
	}
	for _, fit := range each.Fits {
		conflict := len(fit.Summary.PriorCheck.Conflicts) > 0
		fmt.Printf("%s: mu = %.1f, prior-data conflict: %t\n", fit.Name, fit.Summary.Parameter("mu").Mean, conflict)
	}
	// Output:
	// north: mu = 1.0, prior-data conflict: false
	// south: mu = 6.0, prior-data conflict: true
}

func ExamplePosterior_Sensitivity() {
	ctx := context.Background()
	post, err := drey.Sample(ctx, NormalMean, drey.Data{"y": []float64{8, 7, 9}}, drey.Seed(testseed.Shift(1)))
	if err != nil {
		log.Fatal(err)
	}
	sensitivity, err := post.Sensitivity(ctx)
	if err != nil {
		log.Fatal(err)
	}
	for _, p := range sensitivity.Parameters {
		fmt.Printf("%s: %s\n", p.Name, p.Diagnosis)
	}
	// Output: mu: prior and data may disagree
}
