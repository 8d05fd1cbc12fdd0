package spelling

import "testing"

func TestNearest(t *testing.T) {
	words := []string{"chains", "draws", "Sigma", "trajectory-length"}
	for word, want := range map[string]string{
		"chain": "chains", "CHAINS": "chains", "sigm": "Sigma", "drws": "draws", "trajectory": "trajectory-length", "weather": "", "": "", "x": "",
	} {
		if got := Nearest(word, words); got != want {
			t.Errorf("Nearest(%q) = %q, want %q", word, got, want)
		}
	}
}
