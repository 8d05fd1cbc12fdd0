package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/text/screen"
)

func (c *command) models() *cobra.Command {
	all := false
	cmd := &cobra.Command{
		Use: "models", Short: "List the built-in models", Args: arguments(),
		RunE: func(*cobra.Command, []string) error {
			text := c.modelsByKind()
			if all {
				text = c.allModels()
			}
			_, err := io.WriteString(c.Out, text)
			return err
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "describe each model")
	return cmd
}

// modelsByKind returns the names of the models by category, on one screen.
func (p *Program) modelsByKind() string {
	var b strings.Builder
	width := 0
	for _, m := range p.Models {
		width = max(width, screen.Width(m.Kind)+2)
	}
	for i := 0; i < len(p.Models); {
		kind := p.Models[i].Kind
		var names []string
		for ; i < len(p.Models) && p.Models[i].Kind == kind; i++ {
			names = append(names, p.Models[i].Name)
		}
		for k, line := range screen.Wrap(strings.Join(names, ", "), screen.Columns-1-width) {
			if k > 0 {
				kind = ""
			}
			b.WriteString(screen.Pad(kind, width) + line + "\n")
		}
	}
	fmt.Fprintf(&b, "\n%s run %s samples one. %[1]s models --all describes them.\n", p.Name, p.Models[0].Name)
	return b.String()
}

// allModels returns a line for each model.
func (p *Program) allModels() string {
	var b strings.Builder
	width := 0
	for _, m := range p.Models {
		width = max(width, len(m.Name))
	}
	kind := ""
	for _, m := range p.Models {
		if m.Kind != kind {
			kind = m.Kind
			fmt.Fprintf(&b, "%s:\n", kind)
		}
		fmt.Fprintf(&b, "  %-*s  %s\n", width, m.Name, m.About)
	}
	return b.String()
}
