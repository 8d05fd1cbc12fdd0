package store

import (
	"fmt"
	"testing"
)

func TestDescription(t *testing.T) {
	for _, groups := range []int{2, 100000} {
		names := make([]string, groups)
		for i := range names {
			names[i] = fmt.Sprintf("patient-%07d", i)
		}
		r := Run{Model: "m", Schema: Schema{Sites: []Site{{Name: "a", Shape: []int{groups}, Dims: []string{"patient"}, Coords: map[string][]string{"patient": names}}}}}
		text, err := r.Description()
		if err != nil {
			t.Fatal(err)
		}
		if len(text) > 512<<10 {
			t.Errorf("%d names take %d bytes", groups, len(text))
		}
		got, err := ParseDescription(text)
		if err != nil || len(got.Schema.Sites) != 1 || got.Schema.Sites[0].Coords["patient"][groups-1] != names[groups-1] {
			t.Errorf("%d names: %v", groups, err)
		}
		if _, err := ParseDescription(text[:len(text)/2]); err == nil {
			t.Errorf("%d names: half of a description was read", groups)
		}
	}
}
