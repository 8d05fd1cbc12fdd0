package config

import (
	"math"
	"testing"
)

// FuzzPeers checks that every accepted peer has a name and an address.
func FuzzPeers(f *testing.F) {
	f.Add("a=one,b=two:7000,c=[::1]:1")
	f.Fuzz(func(t *testing.T, text string) {
		peers, err := ParsePeers(text)
		if err != nil {
			return
		}
		for _, p := range peers {
			if p.ID == "" || p.Host == "" || p.Port < 1 || p.Port >= math.MaxUint16 {
				t.Errorf("accepted %+v", p)
			}
		}
	})
}
