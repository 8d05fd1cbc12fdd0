package values

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/system/freemem"
)

func TestReserve(t *testing.T) {
	freeMemory = func() int64 { return 100e6 }
	defer func() { freeMemory = freemem.Bytes }()
	Reserve(nil, 2000, 2000) // 96 MB
	defer func() {
		e, _ := recover().(*Error)
		if e == nil || !e.Limit || !strings.Contains(e.Message, "2 × 2000 × 2000 elements takes about 192 MB of memory, and 100 MB are free") {
			t.Errorf("got %v", e)
		}
	}()
	Reserve(&Lanes{ParentLane: []int{0, 0}}, 2000, 2000)
}
