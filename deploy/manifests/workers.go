package manifests

import (
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Workers is a cluster's group of workers.
type Workers struct {
	Max       int
	Engine    string // "" for auto
	Image     string // "" for the cluster's
	Cores     int    // of each; 0 for one
	MemoryMiB int64  // of each; 0 for the default

	EphemeralMiB int64             // storage that each requests; 0 for the default
	NodeSelector map[string]string // adds to, or overrides, the chart's
}

// What the chart makes of each group.
var (
	//go:embed cpu.yaml
	cpu string
	//go:embed xla.yaml
	xla string
	//go:embed cuda.yaml
	cuda string
	//go:embed tpu.yaml
	tpu string
)

// Components are the values of the label app.kubernetes.io/component that workers may have, with commas between.
const Components = "worker,worker-xla,worker-cuda,worker-tpu"

// Default memory of a worker, as in the chart's values.
const (
	coreMiB = 1 << 10 // for each core
	xlaMiB  = 8 << 10 // XLA's compiler needs more
)

// deviceEphemeralMiB is the ephemeral storage that a worker with a GPU or TPU requests by default, as in the chart's values.
const deviceEphemeralMiB = 10 << 10

// The words that stand for a group's own.
const (
	workersWord  = "9999"
	engineWord   = "ENGINE"
	coresWord    = "8888"
	memoryWord   = "77770Mi"
	goMemoryWord = "62216MiB" // what the chart makes of memoryWord

	ephemeralWord = "66660Mi"
	selectorWord  = "SELECTOR" // a label and its value
)

// XLAPlatform returns the platform of an engine such as xla:cuda, or "" for one that needs no plugin.
func XLAPlatform(engine string) string {
	_, platform, _ := strings.Cut(engine, ":")
	return platform
}

// group returns the label app.kubernetes.io/component of the workers, and their Deployment.
func (w *Workers) group() (component, text string) {
	switch XLAPlatform(w.Engine) {
	case "cpu":
		return "worker-xla", xla
	case "cuda":
		return "worker-cuda", cuda
	case "tpu":
		return "worker-tpu", tpu
	}
	return "worker", cpu
}

// Component returns the workers' label app.kubernetes.io/component.
func (w *Workers) Component() string {
	component, _ := w.group()
	return component
}

// Resources returns the cores and the memory of each worker, with the defaults filled in.
func (w *Workers) Resources() (cores int, memoryMiB int64) {
	cores = cmp.Or(w.Cores, 1)
	if XLAPlatform(w.Engine) != "" {
		return cores, cmp.Or(w.MemoryMiB, xlaMiB)
	}
	return cores, cmp.Or(w.MemoryMiB, int64(cores)*coreMiB)
}

// deployment returns the workers' Deployment, and pairs of a word in it and its value.
func (w *Workers) deployment() (text string, pairs []string) {
	_, text = w.group()
	cores, memory := w.Resources()
	goMemory := 8 * memory / 10 // as in the chart
	if memory%1024 == 0 {
		goMemory = 819 * (memory / 1024)
	}
	selector := selectorBlock.FindString(text)
	return text, []string{
		selector, w.nodeSelector(selector),
		ephemeralLine(ephemeralWord), w.ephemeralRequest(),
		workersWord, strconv.Itoa(w.Max),
		engineWord, cmp.Or(w.Engine, "auto"),
		coresWord, strconv.Itoa(cores),
		memoryWord, Quantity(memory),
		goMemoryWord, strconv.FormatInt(goMemory, 10) + "MiB",
	}
}

func ephemeralLine(size string) string { return "              ephemeral-storage: " + size + "\n" }

// ephemeralRequest returns the line that requests ephemeral storage, or "".
func (w *Workers) ephemeralRequest() string {
	size := w.EphemeralMiB
	if platform := XLAPlatform(w.Engine); platform == "cuda" || platform == "tpu" {
		size = cmp.Or(size, deviceEphemeralMiB)
	}
	if size == 0 {
		return ""
	}
	return ephemeralLine(Quantity(size))
}

// selectorBlock matches the node selector of a Deployment, and selectorLine one of its labels.
var (
	selectorBlock = regexp.MustCompile(`(?m)^      nodeSelector:\n(        ".*\n)+`)
	selectorLine  = regexp.MustCompile(`"(.*)": "(.*)"`)
)

// nodeSelector returns the chart's node selector with the workers' labels merged in, or "" if that has none.
func (w *Workers) nodeSelector(chart string) string {
	labels := map[string]string{}
	for _, m := range selectorLine.FindAllStringSubmatch(chart, -1) {
		labels[m[1]] = m[2]
	}
	delete(labels, selectorWord)
	maps.Copy(labels, w.NodeSelector)
	if len(labels) == 0 {
		return ""
	}
	text := "      nodeSelector:\n"
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		text += fmt.Sprintf("        %q: %q\n", key, labels[key])
	}
	return text
}

// Quantity formats mebibytes as Kubernetes does.
func Quantity(mebibytes int64) string {
	if mebibytes%1024 == 0 {
		return strconv.FormatInt(mebibytes/1024, 10) + "Gi"
	}
	return strconv.FormatInt(mebibytes, 10) + "Mi"
}
