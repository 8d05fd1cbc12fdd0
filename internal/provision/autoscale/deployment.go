package autoscale

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/internal/provision/kube"
	"github.com/drey-sampler/drey/internal/settings"
)

// Annotations that configure the scaling of a Deployment.
const (
	minAnnotation  = "drey/min"
	maxAnnotation  = "drey/max"
	idleAnnotation = "drey/idle"
)

// defaultIdle is the default scale-down delay: long enough to look at a run's draws and submit the next.
const defaultIdle = 5 * time.Minute

// deployments is a Deployment list, reduced to the fields used here.
type deployments struct {
	Items []deployment `json:"items"`
}

type deployment struct {
	Metadata struct {
		Name        string            `json:"name"`
		Annotations map[string]string `json:"annotations"`
	} `json:"metadata"`
	Spec struct {
		Replicas int `json:"replicas"`
		Selector struct {
			Labels map[string]string `json:"matchLabels"`
		} `json:"selector"`
		Template struct {
			Spec struct {
				Containers []struct {
					Args      []string `json:"args"`
					Resources struct {
						Limits   map[string]string `json:"limits"`
						Requests map[string]string `json:"requests"`
					} `json:"resources"`
				} `json:"containers"`
			} `json:"spec"`
		} `json:"template"`
	} `json:"spec"`
	Status struct {
		Ready      int             `json:"readyReplicas"`
		Conditions kube.Conditions `json:"conditions"`
	} `json:"status"`
}

// group parses a Deployment's scaling settings. It returns false if it has no drey/max annotation, in which case
// something else scales it.
func (d *deployment) group() (g group, ok bool, err error) {
	notes := d.Metadata.Annotations
	if notes[maxAnnotation] == "" || len(d.Spec.Template.Spec.Containers) == 0 {
		return g, false, nil
	}
	g = group{name: d.Metadata.Name, engine: engines.Wasm, idle: defaultIdle, replicas: d.Spec.Replicas, ready: d.Status.Ready}
	g.labels = d.Spec.Selector.Labels
	if c := d.Status.Conditions.Get("ReplicaFailure"); c.Status == "True" { // as from a ResourceQuota or an admission policy
		g.failure = kube.Quote(c.Reason + ": " + c.Message)
	}
	number := func(key string) int {
		n, bad := strconv.Atoi(cmp.Or(notes[key], "0"))
		if bad != nil || n < 0 {
			err = fmt.Errorf("deployment %s: annotation %s: %q is not a number of workers", g.name, key, notes[key])
		}
		return n
	}
	g.min, g.max = number(minAnnotation), number(maxAnnotation)
	if text := notes[idleAnnotation]; text != "" {
		var bad error
		if g.idle, bad = time.ParseDuration(text); bad != nil {
			err = fmt.Errorf("deployment %s: annotation %s: %q is not a duration such as 5m", g.name, idleAnnotation, text)
		}
	}
	c := &d.Spec.Template.Spec.Containers[0]
	if engine := flagValue(c.Args, "--engine"); engine != "" && engine != engines.Auto {
		g.engine = engine
	}
	g.slots = slotsOf(g.engine, c.Resources.Limits)
	if slots, _ := strconv.Atoi(flagValue(c.Args, "--slots")); slots > 0 {
		g.slots = slots
	}
	// Without a limit, a pod is sure only of its request.
	total := bytesOf(cmp.Or(c.Resources.Limits["memory"], c.Resources.Requests["memory"]))
	if given, bad := settings.ParseSize(flagValue(c.Args, "--max-memory")); bad == nil {
		total = given
	}
	g.memory = config.MemoryForRuns(total)
	return g, err == nil, err
}

// slotsOf returns the slots that a worker with an engine has by default, given its container's limits: one for each CPU if a
// chain has its own thread, and otherwise one for each device. Kubernetes requires a limit for every requested device.
func slotsOf(engine string, limits map[string]string) int {
	traits := engines.Named(engine)
	if traits.CPU && !traits.Vectorises() {
		return cpus(limits["cpu"])
	}
	slots := 1
	for _, platform := range traits.Platforms {
		devices, _ := strconv.Atoi(limits[kube.DeviceResources[platform]])
		slots = max(slots, devices)
	}
	return slots
}

// flagValue returns the last value of a flag among some arguments, or "".
func flagValue(args []string, flag string) (value string) {
	for i, a := range args {
		if rest, ok := strings.CutPrefix(a, flag+"="); ok {
			value = rest
		} else if a == flag && i+1 < len(args) {
			value = args[i+1]
		}
	}
	return value
}

// bytesOf converts a memory quantity such as 1Gi or 500M to bytes. It returns 0 if there is none.
func bytesOf(quantity string) int64 {
	if milli, ok := strings.CutSuffix(quantity, "m"); ok { // as the API server writes 1.2Gi
		return bytesOf(milli) / 1000
	}
	bytes, _ := settings.ParseSize(quantity + "B")
	return bytes
}

// cpus converts a CPU quantity such as 2 or 1500m to whole CPUs. It rounds millicores up, as Go does, and returns 1 if
// there is no limit.
func cpus(quantity string) int {
	if m, ok := strings.CutSuffix(quantity, "m"); ok {
		n, _ := strconv.Atoi(m)
		return max(1, (n+999)/1000)
	}
	n, _ := strconv.ParseFloat(quantity, 64)
	return max(1, int(n))
}
