// Package manifests embeds the Kubernetes objects that drey up k8s creates, as the Helm chart renders them.
//
// This package is part of drey's implementation, and not meant for users.
package manifests

import (
	_ "embed"
	"regexp"
	"strconv"
	"strings"
)

// Cluster is what the chart's values say of a cluster.
type Cluster struct {
	Name, Namespace, Image string
	PullSecret             string // "" for none
	StoragePort            int    // a TCP port that pods may reach anywhere; 0 for none
	Coordinators           int    // one or three
	Workers                int    // at most
	GPU                    bool
}

// What the chart makes of a cluster whose values are the words below.
var (
	//go:embed one.yaml
	one string
	//go:embed three.yaml
	three string
	//go:embed cpu.yaml
	cpu string
	//go:embed cuda.yaml
	cuda string
)

// The words that stand for a cluster's own.
const (
	nameWord      = "CLUSTER"
	namespaceWord = "NAMESPACE"
	imageWord     = "REGISTRY/IMAGE:TAG"
	secretWord    = "PULLSECRET"
	workersWord   = "9999"
	portWord      = "65432"
)

// storageRule matches the egress rule for StoragePort.
var storageRule = regexp.MustCompile(`(?m)^ *- ports:\n *- port: ` + portWord + `\n`)

// Of returns the objects of a cluster: those that have to be done before the others are made, and the others.
func Of(c *Cluster) (before, objects string) {
	text, workers := one, cpu
	if c.Coordinators > 1 {
		text = three
	}
	if c.GPU {
		workers = cuda
	}
	text += "---\n" + workers
	if c.PullSecret == "" {
		text = strings.ReplaceAll(text, "      imagePullSecrets:\n        - name: \""+secretWord+"\"\n", "")
	}
	if c.StoragePort == 0 {
		text = storageRule.ReplaceAllString(text, "")
	}
	if !strings.Contains(c.Image, "/") { // as in the chart: it would come from Docker Hub's official images
		text = strings.ReplaceAll(text, "imagePullPolicy: IfNotPresent", "imagePullPolicy: Never")
	}
	own := strings.NewReplacer(namespaceWord, c.Namespace, nameWord, c.Name, imageWord, c.Image, secretWord, c.PullSecret,
		workersWord, strconv.Itoa(c.Workers), portWord, strconv.Itoa(c.StoragePort))
	for object := range strings.SplitSeq(own.Replace(text), "---\n") {
		if strings.Contains(object, "helm.sh/hook:") {
			before += object + "---\n"
		} else {
			objects += object + "---\n"
		}
	}
	return before, objects
}
