package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

func (c *command) convert() *cobra.Command {
	dir := ""
	cmd := &cobra.Command{
		Use: "convert FILE [flags]", Short: "Translate a Stan program into a Go model", Args: arguments("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			source, err := c.converted(args[0])
			if err != nil {
				return err
			}
			if dir == "" {
				_, err := c.Out.Write(source)
				return err
			}
			path := filepath.Join(dir, "main.go")
			if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
				return usage("--to %s: %s already exists: choose a new directory", dir, path)
			}
			if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(path, source, 0o644)); err != nil {
				return usage("--to %s: %w", dir, err)
			}
			return say(c.Out, fmt.Sprintf("%s has the model. To sample it:\n  %s init %s\n  %[2]s run %[4]s --data FILE\n", path, c.call(), dir, asPath(dir)))
		},
	}
	cmd.Flags().StringVar(&dir, "to", "", "`directory` for main.go (default: print it)")
	return cmd
}

// asPath writes a directory so that it cannot be mistaken for the name of a model.
func asPath(dir string) string {
	if filepath.IsAbs(dir) || strings.HasPrefix(dir, ".") {
		return dir
	}
	return "." + string(filepath.Separator) + dir
}

func (c *command) converted(path string) ([]byte, error) {
	i := slices.IndexFunc(c.Languages, func(l Language) bool { return l.Convert != nil && strings.EqualFold(filepath.Ext(path), l.Extension) })
	if i < 0 {
		return nil, usage("convert: %s is not a Stan program: the name must end in .stan", path)
	}
	source, err := c.Languages[i].Convert(path)
	if err != nil {
		return nil, usage("%s: %w", path, err)
	}
	return source, nil
}
