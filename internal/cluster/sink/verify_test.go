package sink

import (
	"testing"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestVerify checks that compaction and fetching both accept a block as its worker sent it, and refuse a flipped bit.
func TestVerify(t *testing.T) {
	const draws = 200
	schema := &store.Schema{Sites: []store.Site{{Name: "mu", DType: store.F64, Kind: store.Latent}}}
	c := &transport.Content{Chains: 1, Draws: draws, States: []transport.EndState{{Bytes: []byte("state")}}}
	encode := func() []byte {
		text, err := transport.Encode(c)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	b := &store.Block{Chains: 1, Draws: draws, State: encode(), Columns: [][]byte{make([]byte, 8*draws)}}
	c.Columns = []transport.Column{{Name: "mu", DType: transport.F64, Elements: 1, Data: b.Columns[0]}}
	b.Digest = transport.BlockDigest("r", 0, 0, b.Previous, transport.DigestOf(encode()))
	for bit := range byte(2) {
		b.Columns[0][8] = bit
		_, fetched := verified("r", schema, b)
		for _, err := range []error{verify("r", schema, b), fetched} {
			if bit == 0 && err != nil || bit == 1 && (err == nil || transport.KindOf(err) != transport.Corrupt) {
				t.Errorf("with %d flipped bits: %v", bit, err)
			}
		}
	}
}
