package store

import (
	"bytes"
	"crypto/sha256"
	"reflect"
	"strings"
	"testing"
)

// FuzzLedger checks that a ledger survives encoding. It corrects the digest, to reach the code behind that check.
func FuzzLedger(f *testing.F) {
	id := strings.Repeat("0f", runIDBytes)
	whole, err := (&Ledger{Draws: 5, Heads: []Head{{Blocks: 2}}}).encode(id)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(whole[:len(whole)-sha256.Size])
	f.Fuzz(func(t *testing.T, body []byte) {
		ledger, err := parseLedger(seal(bytes.Clone(body)), id)
		if err != nil {
			return
		}
		encoded, err := ledger.encode(id)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := parseLedger(encoded, id); err != nil || !reflect.DeepEqual(again, ledger) {
			t.Errorf("%+v comes back as %+v, %v", ledger, again, err)
		}
	})
}
