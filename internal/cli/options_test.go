package cli

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/text/screen"
)

var updateOptions = flag.Bool("update", false, "regenerate the comments of options.go")

// optionFlags maps the options of package drey whose comments are generated to their commands and flags.
var optionFlags = map[string][2]string{
	"Chains": {"run", "chains"}, "Warmup": {"run", "warmup"}, "Draws": {"run", "draws"}, "Thin": {"run", "thin"},
	"Seed": {"run", "seed"}, "Engine": {"run", "engine"}, "Precision": {"run", "precision"}, "Kernel": {"run", "kernel"},
	"TargetAccept": {"run", "target-accept"}, "MaxTreeDepth": {"run", "max-tree-depth"}, "Adapt": {"run", "adapt"},
	"Metric": {"run", "metric"}, "StepSize": {"run", "step-size"}, "InitStrategy": {"run", "init-strategy"},
	"Guide": {"fit", "guide"}, "Steps": {"fit", "steps"},
}

// TestOptionComments checks that the first paragraph of each option's comment is the help text of its flag.
func TestOptionComments(t *testing.T) {
	const path = "../../options.go"
	source, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	root, want := Drey(Daemons{}, nil).Commands(), string(source)
	for option, of := range optionFlags {
		cmd, _, err := root.Find(of[:1])
		if err != nil {
			t.Fatal(err)
		}
		_, help := flagText(cmd.Flags().Lookup(of[1]))
		comment := "// " + strings.Join(screen.Wrap(option+" sets the "+help+".", 117), "\n// ") + "\n"
		paragraph := regexp.MustCompile(`(?m)^// ` + option + ` .*\n(// .*\n)*`)
		if !paragraph.MatchString(want) {
			t.Fatalf("options.go has no comment for %s", option)
		}
		updated := paragraph.ReplaceAllLiteralString(want, comment)
		if updated != want && !*updateOptions {
			t.Errorf("the comment of %s is stale: run make golden, which writes\n%s", option, comment)
		}
		want = updated
	}
	if *updateOptions {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
