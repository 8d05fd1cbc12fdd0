package phrase

import "testing"

func TestSome(t *testing.T) {
	for _, c := range []struct {
		things []int
		most   int
		want   string
	}{
		{nil, 3, ""}, {[]int{7}, 0, "1 more"}, {[]int{7}, 1, "7"}, {[]int{7, 8}, 2, "7, 8"}, {[]int{7, 8}, 1, "7 and 1 more"}, {[]int{7, 8, 9, 10}, 2, "7, 8 and 2 more"},
	} {
		if got := Some(c.things, c.most); got != c.want {
			t.Errorf("%d of %v: %q, want %q", c.most, c.things, got, c.want)
		}
	}
}

func TestBytes(t *testing.T) {
	for n, want := range map[float64]string{
		0: "0 B", 999: "999 B", 1000: "1.0 kB", 9949: "9.9 kB", 9960: "10 kB", 999_600: "1.0 MB", 19e6: "19 MB", 123_456_789: "123 MB",
		2.34e9: "2.3 GB", 1<<64 - 1: "18 EB", 4e22: "40000 EB",
	} {
		if got := Bytes(n); got != want {
			t.Errorf("%v bytes are %s, want %s", n, got, want)
		}
	}
}
