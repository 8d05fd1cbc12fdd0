package cli

import (
	"github.com/spf13/pflag"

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

func (s byteSize) Set(text string) (err error) {
	*s.bytes, err = settings.ParseSize(text)
	return err
}

func (d *dataFile) addMemory(f *pflag.FlagSet) {
	f.Var(byteSize{&d.memory}, "memory", "maximum `size` of the rows of --data in memory; the rest is read from disk in each pass (default: the free memory)")
}
