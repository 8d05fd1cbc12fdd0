package settings

import (
	"encoding/json"
	"fmt"
	"slices"
)

// plain is Settings without methods.
type plain Settings

// MarshalJSON returns an object with a member for each setting, but for those of kernels that aren't the run's.
func (s Settings) MarshalJSON() ([]byte, error) {
	b, err := json.Marshal(plain(s))
	if err != nil {
		return nil, err
	}
	b = b[:len(b)-1]
	for _, d := range All() {
		if len(d.Of) == 0 || !s.Has(&d) || slices.Contains([]string{"gibbs", "discrete_proposal", "block_sums", "own_elements"}, d.Key) && d.Unset(&s) { // few runs have blocks
			continue
		}
		value, err := json.Marshal(d.Field(&s))
		if err != nil {
			return nil, fmt.Errorf("setting %s: %w", d.Key, err)
		}
		b = fmt.Appendf(b, ",%q:%s", d.Key, value)
	}
	return append(b, '}'), nil
}

// UnmarshalJSON reads what MarshalJSON wrote, now or before a kernel had all of its settings: those that are missing have their defaults.
func (s *Settings) UnmarshalJSON(b []byte) error {
	if err := json.Unmarshal(b, (*plain)(s)); err != nil {
		return err
	}
	s.Kernels = Default().Kernels
	return json.Unmarshal(b, &s.Kernels)
}
