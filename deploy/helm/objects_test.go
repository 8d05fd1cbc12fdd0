package helm_test

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	rbac "k8s.io/api/rbac/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"github.com/drey-sampler/drey/deploy/helm"
)

// objects are those of a release.
type objects struct {
	stateful []*apps.StatefulSet
	deploy   []*apps.Deployment
	jobs     []*batch.Job
	services []*core.Service
	policies []*networking.NetworkPolicy
	budgets  []*policy.PodDisruptionBudget
	others   map[string]int // by kind
}

// read decodes all objects strictly: a field that Kubernetes does not know is an error.
func read(t *testing.T, values map[string]any) *objects {
	t.Helper()
	files, err := (&helm.Release{Name: "drey", Namespace: "statistics", Values: values}).Render()
	if err != nil {
		t.Fatal(err)
	}
	o := &objects{others: map[string]int{}}
	for _, f := range files {
		for doc := range strings.SplitSeq(f.Text, "\n---\n") {
			var head struct{ APIVersion, Kind string }
			if err := yaml.Unmarshal([]byte(doc), &head); err != nil {
				t.Fatalf("%s: %v\n%s", f.Name, err, doc)
			}
			if err := yaml.UnmarshalStrict([]byte(doc), o.add(head.APIVersion+" "+head.Kind)); err != nil {
				t.Errorf("%s: %s: %v", f.Name, head.Kind, err)
			}
		}
	}
	return o
}

// add returns a new object of a kind, nil for one that the chart should not have.
func (o *objects) add(kind string) any {
	switch kind {
	case "apps/v1 StatefulSet":
		return another(&o.stateful)
	case "apps/v1 Deployment":
		return another(&o.deploy)
	case "batch/v1 Job":
		return another(&o.jobs)
	case "v1 Service":
		return another(&o.services)
	case "networking.k8s.io/v1 NetworkPolicy":
		return another(&o.policies)
	case "policy/v1 PodDisruptionBudget":
		return another(&o.budgets)
	}
	o.others[kind]++
	switch kind {
	case "v1 ServiceAccount":
		return new(core.ServiceAccount)
	case "rbac.authorization.k8s.io/v1 Role":
		return new(rbac.Role)
	case "rbac.authorization.k8s.io/v1 RoleBinding":
		return new(rbac.RoleBinding)
	case "networking.k8s.io/v1 Ingress":
		return new(networking.Ingress)
	case "cert-manager.io/v1 Issuer", "cert-manager.io/v1 Certificate", "monitoring.coreos.com/v1 PodMonitor", "monitoring.coreos.com/v1 PrometheusRule":
		return &map[string]any{} // of others' kinds, whose types are not here
	}
	return nil
}

func another[T any](list *[]*T) *T {
	*list = append(*list, new(T))
	return (*list)[len(*list)-1]
}

// values are those that a release may have, by what they are for.
var values = map[string]map[string]any{
	"none":               nil,
	"three coordinators": {"coordinators": map[string]any{"count": 3}},
	"all": {
		"image":        map[string]any{"repository": "registry.example.org/drey"},
		"coordinators": map[string]any{"count": 3}, "certificates": map[string]any{"from": "cert-manager"},
		"workers":    map[string]any{"cuda": map[string]any{"max": 2}, "tpu": map[string]any{"max": 2}, "more": map[string]any{"max": 1}},
		"page":       map[string]any{"port": 4280, "ingress": map[string]any{"host": "drey.example.org"}},
		"monitoring": map[string]any{"pods": true, "alerts": true},
	},
	"platform": platform,
	"least":    {"scaling": false, "networkPolicies": false, "certificates": map[string]any{"from": "secrets"}},
}

// every runs a test for each of the values.
func every(t *testing.T, f func(t *testing.T, o *objects)) {
	for name, v := range values {
		t.Run(name, func(t *testing.T) { f(t, read(t, v)) })
	}
}

// pods returns the templates of pods by name.
func (o *objects) pods() map[string]*core.PodTemplateSpec {
	out := map[string]*core.PodTemplateSpec{}
	for _, s := range o.stateful {
		out[s.Name] = &s.Spec.Template
	}
	for _, d := range o.deploy {
		out[d.Name] = &d.Spec.Template
	}
	for _, j := range o.jobs {
		out[j.Name] = &j.Spec.Template
	}
	return out
}

func TestCoordinators(t *testing.T) {
	every(t, func(t *testing.T, o *objects) {
		if len(o.stateful) != 1 || len(o.budgets) != 1 || o.budgets[0].Spec.MaxUnavailable.IntValue() != 1 {
			t.Fatalf("%d stateful sets, %d budgets", len(o.stateful), len(o.budgets))
		}
		s := o.stateful[0]
		if len(s.Spec.VolumeClaimTemplates) != 1 {
			t.Error("want a volume for each coordinator")
		}
		a := s.Spec.Template.Spec.Affinity
		if apart := a != nil && slices.ContainsFunc(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution, func(x core.PodAffinityTerm) bool {
			return x.TopologyKey == core.LabelHostname && maps.Equal(x.LabelSelector.MatchLabels, s.Spec.Selector.MatchLabels)
		}); apart != (*s.Spec.Replicas > 1) {
			t.Errorf("%d coordinators, of which none may be on a node with another: %v", *s.Spec.Replicas, apart)
		}
		if !slices.ContainsFunc(o.services, func(v *core.Service) bool {
			return v.Name == s.Spec.ServiceName && v.Spec.ClusterIP == core.ClusterIPNone
		}) {
			t.Errorf("no headless service %s, by which pods of the stateful set have names", s.Spec.ServiceName)
		}
		for _, d := range o.deploy {
			if d.Spec.Replicas != nil {
				t.Errorf("%s: an upgrade would undo how many workers somebody has chosen", d.Name)
			}
		}
	})
}

// TestSelectors: what selects pods selects some, ports are theirs, and no two selectors of those that make pods choose the same.
func TestSelectors(t *testing.T) {
	every(t, func(t *testing.T, o *objects) {
		chosen := func(s *meta.LabelSelector) (names, ports []string) {
			selector, err := meta.LabelSelectorAsSelector(s)
			if err != nil {
				t.Fatal(err)
			}
			for name, p := range o.pods() {
				if selector.Matches(labels.Set(p.Labels)) {
					names = append(names, name)
					for _, port := range p.Spec.Containers[0].Ports {
						ports = append(ports, port.Name)
					}
				}
			}
			return names, ports
		}
		for _, s := range o.services {
			_, ports := chosen(&meta.LabelSelector{MatchLabels: s.Spec.Selector})
			for _, p := range s.Spec.Ports {
				if !slices.Contains(ports, p.TargetPort.String()) {
					t.Errorf("service %s: no pod has port %s", s.Name, p.TargetPort.String())
				}
			}
		}
		for _, n := range o.policies {
			names, ports := chosen(&n.Spec.PodSelector)
			if names == nil || len(n.Spec.PolicyTypes) != 2 {
				t.Errorf("network policy %s is for the pods %v, and of the types %v", n.Name, names, n.Spec.PolicyTypes)
			}
			for _, in := range n.Spec.Ingress {
				for _, p := range in.Ports {
					if !slices.Contains(ports, p.Port.String()) {
						t.Errorf("network policy %s: no pod has port %s", n.Name, p.Port)
					}
				}
			}
		}
		for _, s := range o.stateful {
			if names, _ := chosen(s.Spec.Selector); !slices.Equal(names, []string{s.Name}) {
				t.Errorf("%s selects the pods of %v", s.Name, names)
			}
		}
		for _, d := range o.deploy {
			if names, _ := chosen(d.Spec.Selector); !slices.Equal(names, []string{d.Name}) {
				t.Errorf("%s selects the pods of %v", d.Name, names)
			}
		}
	})
}

// TestRestricted: pods meet Kubernetes' restricted profile, and those that need no token of its API have none.
func TestRestricted(t *testing.T) {
	every(t, func(t *testing.T, o *objects) {
		for name, p := range o.pods() {
			s := p.Spec.SecurityContext
			if s == nil || s.RunAsNonRoot == nil || !*s.RunAsNonRoot || s.SeccompProfile == nil || s.SeccompProfile.Type != core.SeccompProfileTypeRuntimeDefault {
				t.Errorf("%s: the pod may run as root, or without seccomp", name)
			}
			if none := p.Spec.AutomountServiceAccountToken; (none == nil || *none) && p.Spec.ServiceAccountName != name && p.Spec.ServiceAccountName != "scaler" {
				t.Errorf("%s has a token of the API, and no service account of its own", name)
			}
			for _, c := range p.Spec.Containers {
				s := c.SecurityContext
				if s == nil || s.AllowPrivilegeEscalation == nil || *s.AllowPrivilegeEscalation || s.ReadOnlyRootFilesystem == nil || !*s.ReadOnlyRootFilesystem ||
					s.Capabilities == nil || !slices.Equal(s.Capabilities.Drop, []core.Capability{"ALL"}) {
					t.Errorf("%s: container %s is not restricted", name, c.Name)
				}
				if c.Resources.Limits.Memory().IsZero() && name != "drey-worker-more" || (c.ReadinessProbe == nil || c.LivenessProbe == nil) && name != "drey-certificates" {
					t.Errorf("%s: container %s lacks a limit of memory or a probe", name, c.Name)
				}
			}
		}
	})
}

// TestArguments: the commands have the flags that they are given.
func TestArguments(t *testing.T) {
	text, err := os.ReadFile("../../docs/reference/cli.md")
	if err != nil {
		t.Fatal(err)
	}
	every(t, func(t *testing.T, o *objects) {
		for name, p := range o.pods() {
			args := p.Spec.Containers[0].Args
			_, help, ok := strings.Cut(string(text), "$ drey "+args[0]+" --help\n")
			if !ok {
				t.Fatalf("%s: docs/reference/cli.md has no drey %s", name, args[0])
			}
			help, _, _ = strings.Cut(help, "```")
			for _, a := range args[1:] {
				flag, _, _ := strings.Cut(a, "=")
				if !regexp.MustCompile(`(?m)^\s+` + regexp.QuoteMeta(flag) + `\b`).MatchString(help) {
					t.Errorf("%s: drey %s has no flag %s", name, args[0], flag)
				}
			}
		}
	})
}

// TestAlerts: alerts are on metrics that there are.
func TestAlerts(t *testing.T) {
	page, err := os.ReadFile("../../docs/clusters/operations.md")
	if err != nil {
		t.Fatal(err)
	}
	names := regexp.MustCompile(`drey_[a-z_]+`).FindAllString(rendered(t, map[string]any{"monitoring": map[string]any{"alerts": true}}), -1)
	if len(names) < 5 {
		t.Errorf("alerts on %v", names)
	}
	for _, n := range names {
		if !strings.Contains(string(page), "`"+n+"`") && !strings.Contains(string(page), strings.TrimPrefix(n, "drey_run")+"`") {
			t.Errorf("docs/clusters/operations.md has no metric %s", n)
		}
	}
}
