package transportmap

import (
	"strings"
	"testing"
)

func TestDecodeNamesNewerVersion(t *testing.T) {
	if _, err := Decode([]byte(`{"map_version": 99}`)); err == nil || !strings.Contains(err.Error(), "version 99") {
		t.Errorf("got %v", err)
	}
}
