package cli

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/deploy/manifests"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/provision"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/transport"
)

// maxPods is more workers than any cluster has nodes for.
const maxPods = 10000

// maxPodCores is more cores than any node has.
const maxPodCores = 4096

// minPodMiB is less memory or disk than any worker or coordinator can work with.
const minPodMiB = 64

// objectName matches the name of a Kubernetes object, or nothing.
var objectName = regexp.MustCompile(`^[a-z0-9.-]*$`)

func (c *command) upKubernetes() *cobra.Command {
	name, where, want := provision.KubernetesName, provision.Where{}, provision.Options{}
	memory, ephemeral, volume := "", "", ""
	cmd := &cobra.Command{
		Use: "k8s [flags]", Short: "Create a cluster on Kubernetes, or join an existing one", Args: arguments(),
		Long: "Create a cluster in kubectl's current context, and wait until it is ready. " +
			"drey builds its own image, and pushes it to --registry or loads it into kind, minikube, k3d or k3s. " +
			"For XLA's workers it builds a second one, with the plugin that drey xla install fetches, under the same licences. " +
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
			if cmd.Flags().Changed("cores") && (want.Cores < 1 || want.Cores > maxPodCores) {
				return usage("--cores %d: want 1 to %d", want.Cores, maxPodCores)
			}
			if want.Image != "" && want.BaseImage != "" {
				return usage("--image names an existing image, and --base-image the base of a new one: leave one of them out")
			}
			if want.GPU && want.Engine != "" && want.Engine != provision.GPUEngine {
				return usage("--gpu means --engine %s, not %s: leave one of them out", provision.GPUEngine, want.Engine)
			}
			var err error
			if want.MemoryMiB, err = mebibytes("memory", memory); err != nil {
				return err
			}
			if want.EphemeralMiB, err = mebibytes("ephemeral-storage", ephemeral); err != nil {
				return err
			}
			if _, err := provision.ParseNodeSelector(want.NodeSelector); err != nil {
				return usage("--node-selector %q: %v", want.NodeSelector, err)
			}
			volumeMiB, err := mebibytes("volume-size", volume)
			if err != nil {
				return err
			}
			if volumeMiB > 0 {
				want.Volume = manifests.Quantity(volumeMiB)
			}
			if hasDevice := want.GPU || engines.Named(want.Engine).Device; hasDevice && want.Workers == 0 {
				want.Workers = 1
			}
			return c.startKubernetes(cmd.Context(), name, where, want)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.IntVar(&want.Workers, "workers", 0, "maximum number of workers (default: 10, or 1 with a GPU or TPU)")
	f.BoolVar(&want.GPU, "gpu", false, "give each worker an NVIDIA GPU, and the engine xla:cuda")
	f.Var(&choiceFlag{&want.Engine, imageEngines()}, "engine", "compute backend of the workers (default: as before, or auto)")
	f.IntVar(&want.Cores, "cores", 0, "CPUs of each worker (default: as before, or 1)")
	f.StringVar(&memory, "memory", "", "`size` of each worker's memory (default: as before, or 1Gi for each core, or 8Gi with XLA)")
	f.StringVar(&ephemeral, "ephemeral-storage", "", "`size` of the disk space that each worker requests on its node (default: as before, or 10Gi with a GPU or TPU)")
	f.StringVar(&want.NodeSelector, "node-selector", "", "`labels` of the workers' nodes, as KEY=VALUE with commas between, or "+provision.NoSelector+" (default: as before)")
	f.StringVar(&volume, "volume-size", "", "`size` of each coordinator's volume, which holds all draws (default: as before, or "+manifests.DefaultVolume+")")
	addRegistryFlag(f, &want.Registry)
	addBaseImageFlag(f, &want.BaseImage)
	f.StringVar(&want.Image, "image", "", "`NAME:TAG` of an existing drey image, instead of building one")
	f.StringVar(&want.PullSecret, "pull-secret", "", "`name` of a Secret with the nodes' credentials for the registry")
	f.IntVar(&want.StoragePort, "storage-port", 0, "let the pods connect to this TCP `port` of any host, for object storage: usually 443")
	f.StringVar(&where.Context, "context", "", "`name` of the kubeconfig context (default: the current one)")
	f.StringVar(&where.Namespace, "namespace", "", "`name` of the namespace, created if necessary (default: the context's)")
	f.StringVar(&name, "name", name, "name of the cluster, for --cluster and drey down")
	return cmd
}

// mebibytes parses a flag's size, in drey's units or in Kubernetes', and rounds it up. It returns 0 for "".
func mebibytes(flag, text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	size := text
	if strings.HasSuffix(size, "i") {
		size += "B"
	}
	bytes, err := settings.ParseSize(size)
	if err != nil || bytes < minPodMiB<<20 {
		return 0, usage("--%s %q: want a size of at least %dMi, such as 16Gi or 16GB", flag, text, minPodMiB)
	}
	return (bytes-1)>>20 + 1, nil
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
	k, how, workers := m.Kubernetes, "already existed and was joined", "workers"
	if !k.Joined {
		group := k.Group()
		cores, memory := group.Resources()
		how = "runs"
		workers = fmt.Sprintf("workers (at most %d, with %s, %s and the engine %s)",
			group.Max, summary.Count(cores, "core"), manifests.Quantity(memory), group.Engine)
	}
	return say(c.Out, fmt.Sprintf("%s %s in namespace %s of %s, with %s; %s start with the first run\n",
		name, how, k.Namespace, k.Context, summary.Count(k.Coordinators, "coordinator"), workers))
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
