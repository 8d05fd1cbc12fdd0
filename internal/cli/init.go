package cli

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/frontend/golang"
	"github.com/drey-sampler/drey/internal/system/desktop"
	"github.com/drey-sampler/drey/internal/version/build"
)

//go:embed skeleton
var skeleton embed.FS

// skeletonFiles maps the templates in skeleton to the files of a new module.
var skeletonFiles = map[string]string{"main.go.txt": "main.go", "visitors.csv": "visitors.csv", "README.md.txt": "README.md"}

func (c *command) init() *cobra.Command {
	checkout, formula, data := "", "", dataFile{}
	cmd := &cobra.Command{
		Use: "init DIR [flags]", Short: "Create a Go module for a model, with an example to start from", Args: arguments("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			files, what, err := c.modelFiles(args[0], formula, data)
			if err != nil {
				return err
			}
			return c.initModule(cmd.Context(), args[0], checkout, files, what)
		},
	}
	cmd.Flags().StringVar(&checkout, "drey", "", "`directory` of drey's source to build with (default: the same version as this drey)")
	cmd.Flags().StringVar(&formula, "formula", "", "write the model of this `formula` in Go, instead of the example")
	data.add(cmd.Flags(), "data `file` for --formula")
	c.addFormulaFlags(cmd.Flags())
	return cmd
}

// modelFiles returns the files to write besides go.mod and go.sum, and a phrase that describes them.
func (c *command) modelFiles(dir, formula string, data dataFile) (files map[string][]byte, what string, err error) {
	if files, err = c.skeletonFor(dir, formula == ""); err != nil {
		return nil, "", err
	}
	table := "visitors.csv"
	switch _, newModel := files["main.go"]; {
	case formula == "" && (data.path != "" || c.formula.appendTo("") != ""):
		return nil, "", usage("init: --data, --family, --prior and --levels are for --formula")
	case !newModel && formula != "":
		return nil, "", usage("init: %s has a model already: choose a new directory for that of the formula", dir)
	case !newModel:
		return files, "the model that it had", nil
	case formula != "":
		files, table, err = c.formulaFiles(dir, formula, data)
	}
	return files, "a model in main.go and data in " + table, err
}

// initModule writes files into dir, with a go.mod that gets drey from checkout if that is given, or else from this
// program's published release, the clone that it was built in, or its embedded source.
func (c *command) initModule(ctx context.Context, dir, checkout string, files map[string][]byte, what string) (err error) {
	sourceDir, release := checkout, build.Release()
	if sourceDir == "" && release == "" {
		if sourceDir = golang.FindCheckout(); sourceDir == "" && c.Source != nil {
			if sourceDir, err = golang.Unpack(c.Source); err != nil {
				return err
			}
		}
	}
	if sourceDir == "" {
		files["go.mod"] = golang.RequiringModule(dir, release)
	} else if files["go.mod"], files["go.sum"], err = golang.ReplacingModule(dir, sourceDir); err != nil {
		return usage("--drey %s: %w", sourceDir, err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return usage("init: %w", err)
	}
	for file, text := range files {
		if err := os.WriteFile(filepath.Join(dir, file), text, 0o644); err != nil {
			return err
		}
	}
	if sourceDir == "" {
		if err := golang.GetRequirements(ctx, dir); err != nil {
			for file := range files { // so that a retry doesn't find half a module
				err = errors.Join(err, os.Remove(filepath.Join(dir, file)))
			}
			return fmt.Errorf("%w\nwithout a network, pass a clone of drey with --drey PATH", err)
		}
	}
	enter := "cd " + dir + " && "
	if filepath.Clean(dir) == "." {
		enter = ""
	}
	_, err = fmt.Fprintf(c.Out, "%s is a Go module with %s. To sample it:\n  %s%s run .\n", dir, what, enter, c.Name)
	return err
}

// skeletonFor returns the example model's files, or none if dir already has Go files.
func (c *command) skeletonFor(dir string, withData bool) (map[string][]byte, error) {
	files := map[string][]byte{}
	entries, err := desktop.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, usage("init: %w", err)
	}
	has := map[string]bool{}
	for _, e := range entries {
		has[e.Name()] = true
		has["*.go"] = has["*.go"] || filepath.Ext(e.Name()) == ".go"
	}
	switch {
	case has["go.mod"]:
		return nil, usage("init: %s is a Go module already: %s run %[1]s samples its model, go get %s adds drey to it", dir, c.Name, build.ModulePath)
	case has["*.go"]:
		return files, nil
	case has["visitors.csv"] && withData:
		return nil, usage("init: %s has a visitors.csv, and would get another: choose a new directory", dir)
	}
	for from, to := range skeletonFiles {
		if has[to] { // a README
			continue
		}
		text, err := skeleton.ReadFile("skeleton/" + from)
		if err != nil {
			return nil, err
		}
		files[to] = bytes.ReplaceAll(text, []byte("NAME"), []byte(golang.ModuleName(dir)))
	}
	return files, nil
}
