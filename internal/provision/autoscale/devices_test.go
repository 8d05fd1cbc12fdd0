package autoscale

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
)

// TestDeviceSlots checks the pods that eight packs get.
func TestDeviceSlots(t *testing.T) {
	for _, c := range []struct {
		args, limits string
		want         int
	}{
		{`"--engine=xla:cuda"`, `"nvidia.com/gpu": "4"`, 2},
		{`"--engine=xla:cuda"`, `"nvidia.com/gpu": "1", "cpu": "4"`, 8},
		{`"--engine=xla:cuda"`, ``, 8},
		{`"--engine=xla:cuda", "--slots=2"`, `"nvidia.com/gpu": "4"`, 4},
		{`"--engine=xla:tpu"`, `"google.com/tpu": "4"`, 2},
		{`"--engine=xla"`, `"nvidia.com/gpu": "8"`, 1},
		{`"--engine=xla:cpu"`, `"nvidia.com/gpu": "4", "cpu": "4"`, 8},
		{`"--engine=auto"`, `"nvidia.com/gpu": "4", "cpu": "2"`, 4},
	} {
		var d deployment
		text := fmt.Sprintf(`{"metadata": {"name": "gpu", "annotations": {"drey/max": "10"}}, "spec": {"template": {"spec": {"containers": [
			{"args": ["worker", %s], "resources": {"limits": {%s}}}]}}}}`, c.args, c.limits)
		if err := json.Unmarshal([]byte(text), &d); err != nil {
			t.Fatal(err)
		}
		g, _, _ := d.group()
		if got := desiredReplicas([]group{g}, []Work{packs(g.engine, 8)})[0]; got != c.want {
			t.Errorf("%s with %s: %d pods, want %d", c.args, c.limits, got, c.want)
		}
	}
}

// TestNodeAutoscaler checks a run's notice about a pod that waits for a node.
func TestNodeAutoscaler(t *testing.T) {
	const (
		unscheduled = `"status": {"phase": "Pending", "conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable",
			"message": "3 Insufficient nvidia.com/gpu"}]}`
		creating = `"spec": {"nodeName": "n"}, "status": {"phase": "Pending", "containerStatuses": [{"state": {"waiting": {"reason": "ContainerCreating"}}}]}`
		noRoom   = "Unschedulable: 3 Insufficient nvidia.com/gpu"
	)
	event := func(minutesAgo time.Duration, source, kind, reason, message string) string {
		return fmt.Sprintf(`{"involvedObject": {"name": "w"}, "lastTimestamp": %q, "source": {"component": %q}, "type": %q, "reason": %q, "message": %q}`,
			epoch.Add(-minutesAgo*time.Minute).Format(time.RFC3339), source, kind, reason, message)
	}
	triggered := func(ago time.Duration) string { return event(ago, "", "Normal", "TriggeredScaleUp", "0->1") }
	failed := func(ago time.Duration) string { return event(ago, "", "Warning", "FailedScaleUp", "no quota") }
	declined := func(ago time.Duration) string { return event(ago, "", "Normal", "NotTriggerScaleUp", "in backoff") }
	scheduler := event(0, "default-scheduler", "Warning", "FailedScheduling", "0/3 nodes")
	for name, c := range map[string]struct {
		pod    string
		events []string
		want   string
		stuck  bool
	}{
		"no autoscaler":       {unscheduled, []string{scheduler}, noRoom, true},
		"on its way":          {unscheduled, []string{triggered(1), scheduler}, "TriggeredScaleUp: a node is on its way: 0->1", false},
		"refused":             {unscheduled, []string{failed(1), triggered(1)}, "FailedScaleUp: no quota", true},
		"refused, backed off": {unscheduled, []string{triggered(3), failed(2), declined(1)}, "FailedScaleUp: no quota", true},
		"asked again":         {unscheduled, []string{triggered(1), failed(3), declined(2)}, "a node is on its way: 0->1", false},
		"never asked for":     {unscheduled, []string{declined(1)}, "NotTriggerScaleUp: in backoff", true},
		"overdue":             {unscheduled, []string{triggered(16)}, noRoom, true},
		"an earlier pod's":    {unscheduled, []string{failed(40)}, noRoom, true},
		"another pod's":       {unscheduled, []string{strings.Replace(triggered(1), `"w"`, `"v"`, 1)}, noRoom, true},
		"Karpenter's node":    {unscheduled, []string{event(1, "karpenter", "Normal", "Nominated", "nodeclaim/a")}, "on its way: nodeclaim/a", false},
		"Karpenter's limit":   {unscheduled, []string{event(1, "karpenter", "Warning", "FailedScheduling", "exceed limits")}, "exceed limits", true},
		"arrived":             {creating, []string{failed(3), triggered(2), event(0, "", "Normal", "AddedInterface", "")}, "ContainerCreating", false},
	} {
		k := &cluster{deployments: deploymentOf("gpu", "xla:cuda", 1, 0, ""), events: strings.Join(c.events, ",")}
		k.pods = fmt.Sprintf(`{"metadata": {"name": "w", "labels": {"group": "gpu"}, "creationTimestamp": %q}, %s}`,
			epoch.Add(-30*time.Minute).Format(time.RFC3339), c.pod)
		s := k.scaler(t, "secret")
		k.pass(t, s, 0, Load{Work: []Work{packs("xla:cuda", 1)}}, "")
		if text, stuck := s.Coming("xla:cuda"); !strings.HasSuffix(text, c.want) || stuck != c.stuck {
			t.Errorf("%s: %q and stuck is %t, want %q and %t", name, text, stuck, c.want, c.stuck)
		}
	}
}
