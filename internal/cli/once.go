package cli

import (
	"errors"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// errTwice says that a flag which takes one value was given two.
var errTwice = errors.New("given twice")

// insteadOfTwice says of some flags how to say what two of them would.
var insteadOfTwice = map[string]string{
	"data":  ": a model takes one file: put all columns into it",
	"peers": ": list all coordinators in one value, separated by commas",
}

// single is the value of a flag that takes one: pflag would keep the last one given and forget the others.
type single struct {
	pflag.Value
	flag *pflag.Flag
}

func (s single) Set(text string) error {
	if s.flag.Changed {
		return errTwice
	}
	return s.Value.Set(text)
}

// oneValueEach makes the flags of a command and of those below it, lists aside, refuse a second value.
func oneValueEach(cmd *cobra.Command) {
	for _, flags := range []*pflag.FlagSet{cmd.Flags(), cmd.PersistentFlags()} {
		flags.VisitAll(func(f *pflag.Flag) {
			if _, list := f.Value.(pflag.SliceValue); list {
				return
			}
			if f.DefValue == "0s" {
				f.DefValue = "0" // which help leaves out for any type
			}
			f.Value = single{f.Value, f}
		})
	}
	for _, sub := range cmd.Commands() {
		oneValueEach(sub)
	}
}
