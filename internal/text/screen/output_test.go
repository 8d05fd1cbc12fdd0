package screen_test

import (
	"os"
	"testing"

	"github.com/drey-sampler/drey/internal/text/screen"
)

func TestNoReader(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	r.Close()
	if _, err = w.WriteString("x"); !screen.NoReader(err, w) || screen.NoReader(err, os.Stdout) {
		t.Errorf("%v is not recognised as the error of this pipe alone", err)
	}
	w.Close()
	if _, err = w.WriteString("x"); screen.NoReader(err, w) {
		t.Errorf("%v is taken for a broken pipe", err)
	}
}
