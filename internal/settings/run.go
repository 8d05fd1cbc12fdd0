package settings

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"time"
)

// ManyChains is the number of chains from which a run can converge while each chain is still too short to be judged alone.
const ManyChains = 16

// Run is the configuration of a run apart from its model, as given by options or flags.
type Run struct {
	Settings // except Precision, which belongs to the model
	// WarmupGiven is true if the user chose Warmup. It decides the default of WholeWarmup.
	WarmupGiven bool
	// WarmupIsLimit is true if the user turned WholeWarmup off.
	WarmupIsLimit bool
	// AutoChains leaves the number of chains to the plan, and ends the run once it has converged. Chains is then ignored.
	AutoChains bool
	// ChainsGiven and DrawsGiven are true if the user chose those settings, even if they equal the defaults.
	ChainsGiven, DrawsGiven bool
	// Seed is the random seed. If nil, one is drawn and recorded.
	Seed *uint64
	// Workers is the number of threads that run chains; 0 means one per core. Only AutoChains lets it change the draws.
	Workers int
	// Memory limits the rows of a table that are held in memory, in bytes; 0 means the free memory. It changes the draws only
	// through StreamRows.
	Memory int64
	// InverseMassMatrix is JSON: {site: [variances]}, or {"sites": […], "dense": [[…]]}, on the unconstrained space.
	InverseMassMatrix Document
	// Init is JSON: an object from sites to constrained values, or a list with one such object per chain.
	Init Document
	// Transport is a fitted guide that reparameterises the posterior (NeuTra).
	Transport Document
	// Map is the transport map that a resumed run began with. A new run fits its own.
	Map Document
	// Expansion is the Taylor expansion of the likelihood that a resumed run began with. A new run computes its own.
	Expansion Document

	// StopRHat and StopESS end sampling early, once every parameter has an R-hat of at most StopRHat and a bulk and
	// tail ESS of at least StopESS. Either one enables the rule: StopRHat then defaults to 1.01, and StopESS to 400
	// with more than four chains.
	StopRHat, StopESS float64

	// MaxTime stops the run after this much work, including compilation and warmup, with the draws that all chains have
	// by then; 0 means no limit. Planning does not count. Resuming it gives the same draws as an uninterrupted run.
	MaxTime time.Duration

	Dir       string // the run directory; "" keeps the draws in memory
	Overwrite bool   // replace a run that is already in Dir
}

// Document is a JSON text with the base name of its file, or "" if it came from code.
type Document struct {
	Text   []byte
	Source string
}

// Write writes the text.
func (d Document) Write(w io.Writer) error {
	_, err := w.Write(d.Text)
	return err
}

// Texts returns the settings by name, as SetTexts reads them. Unlike JSON, it keeps those of other kernels and values
// that are not finite.
func (s Settings) Texts() map[string]string {
	out := map[string]string{}
	for _, d := range All() {
		switch p := d.Field(&s).(type) {
		case *float64:
			out[d.Name] = strconv.FormatFloat(*p, 'g', -1, 64)
		case *[]string:
			text, err := json.Marshal(*p)
			if err != nil { // strings always encode
				panic(err)
			}
			out[d.Name] = string(text)
		case *string:
			out[d.Name] = *p
		case *int:
			out[d.Name] = strconv.Itoa(*p)
		case *bool:
			out[d.Name] = strconv.FormatBool(*p)
		}
	}
	return out
}

// SetTexts sets the settings in texts, as Texts wrote them, and leaves the others unchanged.
func (s *Settings) SetTexts(texts map[string]string) error {
	for _, d := range All() {
		if text, ok := texts[d.Name]; ok {
			if err := d.parse(s, text); err != nil {
				return fmt.Errorf("the setting %s: %w", d.Name, err)
			}
		}
	}
	return nil
}

// parse sets the setting from the text of a value.
func (d *Definition) parse(s *Settings, text string) (err error) {
	switch p := d.Field(s).(type) {
	case *int:
		*p, err = strconv.Atoi(text)
	case *float64:
		*p, err = strconv.ParseFloat(text, 64)
	case *bool:
		*p, err = strconv.ParseBool(text)
	case *[]string:
		err = json.Unmarshal([]byte(text), p)
	case *string:
		*p = text
	}
	return err
}
