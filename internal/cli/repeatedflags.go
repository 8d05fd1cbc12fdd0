package cli

import (
	"errors"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// errRepeated reports that a single-valued flag was repeated.
var errRepeated = errors.New("given twice")

// repeatAdvice has advice for some repeated flags.
var repeatAdvice = map[string]string{
	"data":  ": a model takes one file: put all columns into it",
	"peers": ": list all coordinators in one value, separated by commas",
}

// singleValue wraps a single-valued flag, of which pflag would silently keep the last value.
type singleValue struct {
	pflag.Value
	flag *pflag.Flag
}

func (s singleValue) Set(text string) error {
	if s.flag.Changed {
		return errRepeated
	}
	return s.Value.Set(text)
}

// rejectRepeatedFlags makes the flags of a command and its subcommands reject a second value, except for lists.
func rejectRepeatedFlags(cmd *cobra.Command) {
	for _, flags := range []*pflag.FlagSet{cmd.Flags(), cmd.PersistentFlags()} {
		flags.VisitAll(func(f *pflag.Flag) {
			if _, list := f.Value.(pflag.SliceValue); list {
				return
			}
			if f.DefValue == "0s" {
				f.DefValue = "0" // a default that help omits for any type
			}
			f.Value = singleValue{f.Value, f}
		})
	}
	for _, sub := range cmd.Commands() {
		rejectRepeatedFlags(sub)
	}
}
