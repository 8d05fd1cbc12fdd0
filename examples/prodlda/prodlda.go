// Package prodlda is the ProdLDA topic model, after NumPyro's example but without dropout and batch normalisation.
// Source: Srivastava & Sutton (2017), "Autoencoding variational inference for topic models".
package prodlda

import (
	"github.com/gomlx/gomlx/core/graph"
	"github.com/gomlx/gomlx/ml/layers"
	ml "github.com/gomlx/gomlx/ml/model"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/network"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Corpus has one row of word counts per document.
type Corpus struct {
	Counts tensor.Value `drey:"counts"`
	Topics int          `drey:"topics"`
}

const (
	hidden = 32
	batch  = 32
)

func (d Corpus) documents(c *model.Context) *model.Context {
	return c.Plate("document", d.Counts.Dim(0), model.Subsample(min(batch, d.Counts.Dim(0))))
}

// ProdLDA mixes the topics' logits rather than their probabilities. The decoder's weights hold one row of logits per
// topic.
func ProdLDA(c *model.Context, d Corpus) {
	document := d.documents(c)
	shares := document.Sample("log_theta", dist.ToEvent(dist.Expand(dist.Normal(0, 1), d.Topics), 1)).Softmax(1)
	logits := network.Params(c, "decoder", shares, func(s *ml.Scope, x *graph.Node) *graph.Node {
		return layers.NewDense(s, x, d.Counts.Dim(1)).Done()
	})
	counts := document.Rows(d.Counts)
	document.Observe("words", dist.MultinomialLogits(counts.Sum(1), logits), counts)
}

// Encoder is the amortised guide (variational approximation): it infers a document's topics from its word counts.
func Encoder(c *model.Context, d Corpus) {
	document := d.documents(c)
	out := network.Params(c, "encoder", document.Rows(d.Counts).Float().Log1p(), func(s *ml.Scope, x *graph.Node) *graph.Node {
		return layers.NewDense(s.In("out"), graph.Softplus(layers.NewDense(s.In("hidden"), x, hidden).WithBias(true).Done()), 2*d.Topics).WithBias(true).Done()
	})
	document.Sample("log_theta", dist.ToEvent(dist.Normal(out.Slice(1, 0, d.Topics), out.Slice(1, d.Topics, 2*d.Topics).Softplus()), 1))
}

// Sizes of the generated corpus.
const (
	Topics = 4
	Own    = 10 // words per topic
)

// Data returns 400 simulated documents of 50 words, each about one topic. A word comes from that topic's own words with
// probability 0.8, and otherwise from the whole vocabulary.
func Data() (drey.Data, error) {
	const documents, length, words = 400, 50, Topics * Own
	s, counts := rng.NewStream(1, 0, 0, rng.PurposeSimulate, 0), make([]float64, documents*words)
	for i := range documents {
		for range length {
			word := s.Intn(words)
			if s.Intn(5) > 0 {
				word = i%Topics*Own + word%Own
			}
			counts[i*words+word]++
		}
	}
	return drey.Data{"counts": model.Array{Shape: []int{documents, words}, F64: counts}, "topics": Topics}, nil
}
