package cli

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/provision"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/transport"
)

// maxPods is more workers than any cluster has nodes for.
const maxPods = 10000

// objectName matches the name of a Kubernetes object, or nothing.
var objectName = regexp.MustCompile(`^[a-z0-9.-]*$`)

func (c *command) upKubernetes() *cobra.Command {
	name, where, want := provision.KubernetesName, provision.Where{}, provision.Options{}
	cmd := &cobra.Command{
		Use: "k8s [flags]", Short: "Create a cluster on Kubernetes, or join an existing one", Args: arguments(),
		Long: "Create a cluster in kubectl's current context, and wait until it is ready. " +
			"drey builds its own image, and pushes it to --registry or loads it into kind, minikube, k3d or k3s. " +
			"Workers start when a run is submitted, and stop after five idle minutes. " +
			"Later commands use this cluster; drey down removes it. " +
			"A cluster that someone else created is joined and left unchanged.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !provision.IsLabel(name) {
				return usage("--name %q: want 1 to %d lower-case letters, digits and -, starting with a letter", name, provision.MostLabel)
			}
			if cmd.Flags().Changed("workers") && (want.Workers < 1 || want.Workers > maxPods) {
				return usage("--workers %d: want 1 to %d", want.Workers, maxPods)
			}
			if want.Image != "" && strings.LastIndexByte(want.Image, ':') <= strings.LastIndexByte(want.Image, '/') {
				return usage("--image %q: want NAME:TAG, with a distinct tag for each image", want.Image)
			}
			if want.Image != "" && want.Registry != "" {
				return usage("--image names an existing image, and --registry receives a new one: leave one of them out")
			}
			if !objectName.MatchString(want.PullSecret) {
				return usage("--pull-secret %q: want the name of a Secret", want.PullSecret)
			}
			if cmd.Flags().Changed("storage-port") && (want.StoragePort < 1 || want.StoragePort > math.MaxUint16) {
				return usage("--storage-port %d: want 1 to %d", want.StoragePort, math.MaxUint16)
			}
			if want.GPU && want.Workers == 0 {
				want.Workers = 1
			}
			return c.startKubernetes(cmd.Context(), name, where, want)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.IntVar(&want.Workers, "workers", 0, "maximum number of workers (default: 10, with one CPU each)")
	f.BoolVar(&want.GPU, "gpu", false, "give each worker a GPU; needs an --image with XLA")
	addRegistryFlag(f, &want.Registry)
	f.StringVar(&want.Image, "image", "", "`NAME:TAG` of an existing drey image, instead of building one")
	f.StringVar(&want.PullSecret, "pull-secret", "", "`name` of a Secret with the nodes' credentials for the registry")
	f.IntVar(&want.StoragePort, "storage-port", 0, "let the pods connect to this TCP `port` of any host, for object storage: usually 443")
	f.StringVar(&where.Context, "context", "", "`name` of the kubeconfig context (default: the current one)")
	f.StringVar(&where.Namespace, "namespace", "", "`name` of the namespace, created if necessary (default: the context's)")
	f.StringVar(&name, "name", name, "name of the cluster, for --cluster and drey down")
	return cmd
}

func (c *command) startKubernetes(ctx context.Context, name string, where provision.Where, want provision.Options) error {
	m, err := provision.Open(name)
	if err != nil {
		return err
	}
	if m.Kubernetes == nil && !m.Called.IsZero() {
		return usage("there is a cluster %s already, which is not on Kubernetes: choose another --name", name)
	}
	progress, end := c.busySteps()
	err = m.UpKubernetes(ctx, where, want, c.Daemons.Images, progress)
	if err == nil {
		progress("connecting")
		err = c.cluster().target().ConnectThroughTunnel(ctx, m, func(conn *client.Client) error {
			_, err := conn.Workers(ctx)
			return err
		})
	}
	end()
	if err != nil {
		return err
	}
	k, how := m.Kubernetes, "runs"
	if k.Joined {
		how = "already existed and was joined"
	}
	return say(c.Out, fmt.Sprintf("%s %s in namespace %s of %s, with %s; workers start with the first run\n",
		name, how, k.Namespace, k.Context, summary.Count(k.Coordinators, "coordinator")))
}

// remoteClusterRuns returns the runs of a cluster whose coordinators are on other machines.
func (c *command) remoteClusterRuns(ctx context.Context, m *provision.Cluster) (out []runLine, err error) {
	err = c.cluster().target().ConnectThroughTunnel(ctx, m, func(conn *client.Client) error {
		runs, err := conn.Runs(ctx)
		out = clusterRuns(&transport.RunList{Runs: runs})
		return err
	})
	return out, err
}
