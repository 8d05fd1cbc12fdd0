package cli

import (
	"cmp"
	"errors"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// byteSize is a flag with a number of bytes, as 500MB.
type byteSize struct{ bytes *int64 }

func (s byteSize) String() string {
	if s.bytes == nil || *s.bytes == 0 {
		return ""
	}
	return phrase.Bytes(*s.bytes)
}

func (byteSize) Type() string { return "size" }

func (s byteSize) Set(text string) error {
	number, unit := strings.ToUpper(strings.TrimSpace(text)), int64(1)
	for i, letter := range "KMGT" {
		for _, end := range []struct {
			text string
			of   int64
		}{{string(letter) + "IB", 1024}, {string(letter) + "B", 1000}, {string(letter), 1000}} {
			if rest, ok := strings.CutSuffix(number, end.text); ok && unit == 1 {
				number = rest
				for range i + 1 {
					unit *= end.of
				}
			}
		}
	}
	x, err := strconv.ParseFloat(strings.TrimSpace(strings.TrimSuffix(number, "B")), 64)
	if err != nil || !(x*float64(unit) >= 1e6) || x*float64(unit) > 1<<60 {
		return errors.New("invalid size") // flagError describes the expected format
	}
	*s.bytes = int64(x * float64(unit))
	return nil
}

func (d *dataFile) addMemory(f *pflag.FlagSet) {
	f.Var(byteSize{&d.memory}, "memory", "maximum `size` of the rows of --data in memory; the rest is read from disk in each pass (default: the free memory)")
}

// exceedsMemory reports whether the data exceed their memory limit.
func (d dataFile) exceedsMemory() (bool, error) {
	size, err := d.how.MinSize(d.path)
	if err != nil || d.path == "-" {
		return false, err
	}
	return !datafile.Fits(size, d.memory), nil
}

// isLarge reports whether the data are better streamed, if the model allows it.
func (d dataFile) isLarge() bool {
	size, err := d.how.Size(d.path)
	return err == nil && !datafile.Fits(size, cmp.Or(d.memory, d.preferredMemory))
}

// allowsStreaming reports whether the command and its settings can work with streamed rows.
func (r *runFlags) allowsStreaming() bool {
	c := &r.config
	if (r.command != "run" && r.command != "submit") || r.each || r.transport != "" || c.ShareRows == plan.No {
		return false
	}
	return !r.flags.Changed("kernel") || c.Kernel == plan.KernelAuto || c.Traits().Has("share-rows") ||
		c.Traits().FitsMap || c.Traits().Likelihood != settings.FullLikelihood
}
