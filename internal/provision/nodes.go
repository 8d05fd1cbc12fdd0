package provision

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/provision/kube"
)

// node is a Kubernetes node, reduced to the fields used here.
type node struct {
	Metadata struct {
		Name   string            `json:"name"`
		Labels map[string]string `json:"labels"`
	} `json:"metadata"`
	Spec struct {
		ProviderID    string `json:"providerID"`
		Unschedulable bool   `json:"unschedulable"`
		Taints        []struct {
			Effect string `json:"effect"`
		} `json:"taints"`
	} `json:"spec"`
	Status struct {
		Capacity map[string]string `json:"capacity"`
		Info     struct {
			System       string `json:"operatingSystem"`
			Architecture string `json:"architecture"`
			Version      string `json:"kubeletVersion"`
		} `json:"nodeInfo"`
	} `json:"status"`
}

type nodes []node

// nodes lists the cluster's Linux nodes. A user who may not list them gets an error.
func (k *Kubernetes) nodes(ctx context.Context) (nodes, error) {
	var list struct {
		Items nodes `json:"items"`
	}
	err := k.get(ctx, &list, "nodes")
	return slices.DeleteFunc(list.Items, func(n node) bool { return n.Status.Info.System != "linux" }), err
}

// schedulable returns the nodes that accept a pod without tolerations.
func (all nodes) schedulable() (out nodes) {
	for _, n := range all {
		taken := n.Spec.Unschedulable
		for _, t := range n.Spec.Taints {
			taken = taken || t.Effect != "PreferNoSchedule"
		}
		if !taken {
			out = append(out, n)
		}
	}
	return out
}

// selected returns the nodes that have some labels, or all if none has, as when their pool is empty.
func (all nodes) selected(labels map[string]string) nodes {
	out := slices.DeleteFunc(slices.Clone(all), func(n node) bool {
		for key, value := range labels {
			if n.Metadata.Labels[key] != value {
				return true
			}
		}
		return false
	})
	if len(out) == 0 {
		return all
	}
	return out
}

// withDevice returns the nodes that have a device of an XLA platform, or all if none has.
func (all nodes) withDevice(platform string) (out nodes) {
	for _, n := range all {
		if count := n.Status.Capacity[kube.DeviceResources[platform]]; count != "" && count != "0" {
			out = append(out, n)
		}
	}
	if len(out) == 0 {
		return all
	}
	return out
}

// coordinatorCount returns 3 if there are at least three schedulable nodes, so that one may fail, and otherwise 1.
func (all nodes) coordinatorCount() int {
	if len(all.schedulable()) >= 3 {
		return 3
	}
	return 1
}

// architectures returns those of the schedulable nodes. If there are none, as in a pool that scales from zero, it
// returns those of all nodes, and failing that the most common one.
func (all nodes) architectures() (out []string) {
	if free := all.schedulable(); len(free) > 0 {
		all = free
	}
	for _, n := range all {
		out = append(out, n.Status.Info.Architecture)
	}
	if len(out) == 0 {
		return []string{"amd64"}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// loader recognises a cluster of kind, minikube, k3d or k3s on this machine. It returns nil for any other.
func (all nodes) loader(kubeContext string) *loader {
	if len(all) == 0 {
		return nil
	}
	n := all[0]
	k3s := strings.Contains(n.Status.Info.Version, "+k3s")
	host, _ := os.Hostname()
	if id := strings.Split(n.Spec.ProviderID, "/"); len(id) == 5 && id[0] == "kind:" { // kind://PROVIDER/CLUSTER/NODE
		return &loader{tool: "kind", args: []string{"load", "image-archive", "--name=" + id[3]}}
	}
	if profile := n.Metadata.Labels["minikube.k8s.io/name"]; profile != "" {
		return &loader{tool: "minikube", args: []string{"image", "load", "--profile=" + profile}}
	}
	if name, ok := strings.CutPrefix(kubeContext, "k3d-"); ok && k3s {
		return &loader{tool: "k3d", args: []string{"image", "import", "--cluster=" + name}}
	}
	if k3s && len(all) == 1 && strings.EqualFold(n.Metadata.Name, host) { // the import reaches only this machine's node
		return &loader{tool: "k3s", args: []string{"ctr", "--namespace=k8s.io", "images", "import"}, root: true}
	}
	return nil
}
