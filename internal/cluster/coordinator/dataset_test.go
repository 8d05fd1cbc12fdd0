package coordinator

import (
	"bytes"
	"reflect"
	"testing"
)

// TestDataSets checks that a data set keeps its name until it is dropped, and survives snapshots whether or not runs
// were removed.
func TestDataSets(t *testing.T) {
	s := newScript(t, sampling(1, 10))
	same := func(want ...DataSet) {
		t.Helper()
		text := s.m.Encode()
		again, err := Decode(text)
		if err != nil || !bytes.Equal(again.Encode(), text) || len(want) > 0 && !reflect.DeepEqual(again.Data(), want) || len(again.Data()) != len(want) {
			t.Fatalf("the snapshot has the data sets %v, want %v (%v)", again.Data(), want, err)
		}
	}
	s.ok(&KeepData{"scores", []byte("a")})
	same(DataSet{"scores", []byte("a")})
	s.want(&KeepData{"scores", []byte("a")}, "duplicate")
	s.want(&KeepData{"scores", []byte("b")}, "invalid")
	s.want(&KeepData{"no name", nil}, "invalid")
	s.ok(&KeepData{"a", []byte("b")})
	s.ok(&Remove{"r", true})
	same(DataSet{"a", []byte("b")}, DataSet{"scores", []byte("a")})
	s.want(&DropData{"b"}, "not found")
	s.ok(&DropData{"a"})
	s.ok(&DropData{"scores"})
	same()
}
