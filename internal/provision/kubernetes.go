package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/drey-sampler/drey/deploy/manifests"
	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/provision/kube"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// Where selects a Kubernetes cluster and namespace. Empty fields come from the user's kubeconfig.
type Where struct{ Context, Namespace string }

// UpKubernetes starts the cluster on Kubernetes and reports what it is waiting for. An existing cluster that this
// machine does not know is joined and left unchanged. It gives up after startTimeout, which allows for nodes to be
// provisioned.
func (c *Cluster) UpKubernetes(ctx context.Context, where Where, want Options, p Publisher, told func(string)) error {
	told("asking Kubernetes")
	k, err := resolveContext(ctx, where.Context, where.Namespace)
	if err != nil {
		return err
	}
	if known := c.Kubernetes; known != nil {
		if (where.Context != "" || where.Namespace != "") && (known.Context != k.Context || known.Namespace != k.Namespace) {
			return fmt.Errorf("the cluster %s is in namespace %s of %s: choose another --name for one in namespace %s of %s", c.Name(), known.Namespace, known.Context, k.Namespace, k.Context)
		}
		k = known
	}
	if err := k.plan(ctx, c, want, p, told); err != nil {
		return err
	}
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return err
	}
	unlock, err := c.lock()
	if err != nil {
		return err
	}
	defer unlock()
	c.Kubernetes, c.Called, c.URL = k, time.Now(), fmt.Sprintf("kubernetes://%s/%s/%s", k.Context, k.Namespace, c.Name())
	if err := c.save(); err != nil { // so that drey down can clean up if this is interrupted
		return err
	}
	if !k.Joined {
		if err := k.apply(ctx, c.Name(), told); err != nil {
			return err
		}
	}
	if err := k.wait(ctx, c.Name(), told); err != nil {
		return err
	}
	return c.fetchCredentials(ctx)
}

// workload is a StatefulSet or Deployment, reduced to the fields used here.
type workload struct {
	Metadata struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Spec struct {
		Replicas int `json:"replicas"`
		Claims   []struct {
			Spec struct {
				Resources struct {
					Requests map[string]string `json:"requests"`
				} `json:"resources"`
			} `json:"spec"`
		} `json:"volumeClaimTemplates"`
	} `json:"spec"`
	Status struct {
		Ready   int `json:"readyReplicas"`
		Updated int `json:"updatedReplicas"`
	} `json:"status"`
}

// defaultWorkers is a new cluster's maximum number of workers.
const defaultWorkers = 10

// plan reads the current state and determines the desired one, for which it may build an image.
func (k *Kubernetes) plan(ctx context.Context, c *Cluster, want Options, p Publisher, told func(string)) error {
	var s workload
	if err := k.get(ctx, &s, "statefulset", c.Name()+"-coordinator"); err != nil {
		return err
	}
	if s.Spec.Replicas > 0 {
		k.Coordinators = s.Spec.Replicas
		k.Joined = k.Joined || c.Kubernetes == nil
	}
	if k.Joined {
		if want != (Options{}) {
			return fmt.Errorf("others have made the cluster %s in namespace %s, and change it (docs/clusters/kubernetes.md): to join it, give only --name, --context and --namespace", c.Name(), k.Namespace)
		}
		return nil
	}
	k.update(want)
	if want.BaseImage != "" && manifests.XLAPlatform(k.engine()) == "" {
		return errors.New("--base-image is for workers with XLA: add --gpu, or an --engine such as xla:tpu")
	}
	if len(s.Spec.Claims) > 0 {
		k.Volume = s.Spec.Claims[0].Spec.Resources.Requests["storage"]
		if want.Volume != "" {
			if err := k.resizeVolumes(ctx, c.Name(), want.Volume); err != nil {
				return err
			}
		}
	}
	all, _ := k.nodes(ctx) // a user who may not list them gets one coordinator, and an image for amd64
	if s.Spec.Replicas == 0 {
		k.Coordinators = all.coordinatorCount()
	}
	return k.ensureImage(ctx, p, all, want, told)
}

// update applies the settings that the user has given, and keeps the others.
func (k *Kubernetes) update(want Options) {
	before := k.Group()
	if want.Workers > 0 || want.GPU || want.Engine != "" { // --workers without --gpu has always meant workers without one
		k.GPU = want.GPU
	}
	k.Engine = cmp.Or(want.Engine, k.Engine)
	if k.GPU {
		k.Engine = ""
	}
	if k.Group().Component() != before.Component() { // what suited one kind of worker may not suit another
		k.Cores, k.MemoryMiB, k.EphemeralMiB, k.NodeSelector = 0, 0, 0, ""
	}
	k.Workers = cmp.Or(want.Workers, k.Workers, defaultWorkers)
	k.Cores = cmp.Or(want.Cores, k.Cores)
	k.MemoryMiB = cmp.Or(want.MemoryMiB, k.MemoryMiB)
	k.EphemeralMiB = cmp.Or(want.EphemeralMiB, k.EphemeralMiB)
	k.NodeSelector = cmp.Or(want.NodeSelector, k.NodeSelector)
	k.Volume = cmp.Or(want.Volume, k.Volume)
	k.BaseImage = cmp.Or(want.BaseImage, k.BaseImage)
	k.PullSecret = cmp.Or(want.PullSecret, k.PullSecret)
	k.StoragePort = cmp.Or(want.StoragePort, k.StoragePort)
}

// GPUEngine is the engine that Options.GPU stands for.
const GPUEngine = "xla:cuda"

func (k *Kubernetes) engine() string {
	if k.GPU {
		return GPUEngine
	}
	return cmp.Or(k.Engine, "auto")
}

// Group returns the workers of a cluster that this machine has made.
func (k *Kubernetes) Group() *manifests.Workers {
	labels, _ := ParseNodeSelector(k.NodeSelector) // the command has checked it
	return &manifests.Workers{
		Max: k.Workers, Engine: k.engine(), Image: k.XLAImage.Name, Cores: k.Cores, MemoryMiB: k.MemoryMiB,
		EphemeralMiB: k.EphemeralMiB, NodeSelector: labels,
	}
}

// manifests returns the cluster's objects in two parts: those that must complete first, and the rest.
func (k *Kubernetes) manifests(name string) (before, objects string) {
	return manifests.Of(&manifests.Cluster{
		Name: name, Namespace: k.Namespace, Image: k.Image, PullSecret: k.PullSecret, StoragePort: k.StoragePort,
		Coordinators: k.Coordinators, Volume: k.Volume, Workers: *k.Group(),
	})
}

// apply creates or updates all objects.
func (k *Kubernetes) apply(ctx context.Context, name string, told func(string)) error {
	before, objects := k.manifests(name)
	told("making the namespace and the certificates")
	if err := k.ensureNamespace(ctx); err != nil {
		return err
	}
	if _, err := k.do(ctx, []byte(before), "delete", "--ignore-not-found", "--filename=-"); err != nil { // left over from an interrupted attempt
		return err
	}
	if _, err := k.do(ctx, []byte(before), "apply", "--filename=-"); err != nil {
		return err
	}
	if err := k.waitForCertificates(ctx, name, told); err != nil {
		return err
	}
	if _, err := k.do(ctx, []byte(before), "delete", "--ignore-not-found", "--filename=-"); err != nil {
		return err
	}
	if _, err := k.do(ctx, []byte(objects), "apply", "--filename=-"); err != nil {
		return err
	}
	_, err := k.do(ctx, nil, "delete", "deployments", workerSelector(name)+",app.kubernetes.io/component!="+k.Group().Component())
	return err
}

// workerSelector returns kubectl's flag that selects the objects of all groups of a cluster's workers.
func workerSelector(name string) string {
	return "--selector=app.kubernetes.io/name=" + name + ",app.kubernetes.io/component in (" + manifests.Components + ")"
}

// Startup intervals and timeouts.
const (
	kubePollInterval = time.Second      // between polls
	imageTimeout     = 20 * time.Second // until an image that cannot be pulled is assumed not to exist
	startTimeout     = 15 * time.Minute // until a cluster that is not ready is given up; nodes may have to be provisioned
)

// waitForCertificates waits for the job that creates the certificates.
func (k *Kubernetes) waitForCertificates(ctx context.Context, name string, told func(string)) error {
	return k.pollUntil(ctx, name+"-certificates", "making certificates", told, func() (bool, error) {
		var job struct {
			Status struct {
				Succeeded  int `json:"succeeded"`
				Conditions []struct {
					Type    string `json:"type"`
					Message string `json:"message"`
				} `json:"conditions"`
			} `json:"status"`
		}
		if err := k.get(ctx, &job, "job", name+"-certificates"); err != nil {
			return false, err
		}
		for _, c := range job.Status.Conditions {
			if c.Type == "Failed" {
				logs, _ := k.do(ctx, nil, "logs", "job/"+name+"-certificates", "--tail=1")
				return false, fmt.Errorf("the job that makes the certificates has failed: %s (%s)", strings.TrimSpace(string(logs)), c.Message)
			}
		}
		return job.Status.Succeeded > 0, nil
	})
}

// wait waits until the coordinators are ready.
func (k *Kubernetes) wait(ctx context.Context, name string, told func(string)) error {
	return k.pollUntil(ctx, name, "starting coordinators", told, func() (bool, error) {
		var s workload
		err := k.get(ctx, &s, "statefulset", name+"-coordinator")
		return s.Spec.Replicas > 0 && s.Status.Ready == s.Spec.Replicas && s.Status.Updated == s.Spec.Replicas, err
	})
}

// pollUntil polls until done returns true, and reports what an app's pods are waiting for.
func (k *Kubernetes) pollUntil(ctx context.Context, app, text string, told func(string), done func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	why, image := "", time.Now()
	for {
		told(strings.TrimSuffix(text+"\n"+why, "\n"))
		if ok, err := done(); err != nil || ok {
			return err
		}
		var pods kube.Pods
		if err := k.get(ctx, &pods, "pods", "--selector=app.kubernetes.io/name="+app+",app.kubernetes.io/component notin ("+manifests.Components+")"); err != nil {
			return err
		}
		if why = pods.Waiting(func() kube.Events { return k.podEvents(ctx) }); !strings.Contains(why, "Image") {
			image = time.Now()
		} else if time.Since(image) > imageTimeout {
			return fmt.Errorf("the nodes can't get the image: %s. --registry pushes one to a registry that they can reach, "+
				"and --pull-secret names a Secret with their credentials for it", why)
		}
		if concurrent.Sleep(ctx, kubePollInterval) != nil {
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return fmt.Errorf("the cluster is not ready after %v: %s", startTimeout, why)
			}
			return context.Cause(ctx)
		}
	}
}

// podEvents returns the events about pods, or none if the user may not list them.
func (k *Kubernetes) podEvents(ctx context.Context) (events kube.Events) {
	_ = k.get(ctx, &events, "events", "--field-selector="+kube.PodEventSelector)
	return events
}

// fetchCredentials downloads the client credentials from the cluster.
func (c *Cluster) fetchCredentials(ctx context.Context) error {
	var secret struct {
		Data map[string][]byte `json:"data"`
	}
	name := c.Name() + "-" + string(auth.Client)
	if err := c.Kubernetes.get(ctx, &secret, "secret", name); err != nil {
		return err
	}
	if secret.Data == nil {
		return fmt.Errorf("there is no Secret %s with the credentials of a client in namespace %s: give --cluster and --certs to commands", name, c.Kubernetes.Namespace)
	}
	if err := os.MkdirAll(c.Credentials(), 0o700); err != nil {
		return err
	}
	for file, text := range secret.Data {
		if err := os.WriteFile(filepath.Join(c.Credentials(), filepath.Base(file)), text, 0o600); err != nil {
			return err
		}
	}
	return c.save()
}

// DownKubernetes deletes all of the cluster's Kubernetes objects, or just forgets a cluster that was joined. It tells note
// why a namespace that drey has created stays.
func (c *Cluster) DownKubernetes(ctx context.Context, note func(string)) error {
	if k := c.Kubernetes; !k.Joined {
		const untilPodsEnd = "--cascade=foreground"
		before, objects := k.manifests(c.Name())
		for _, text := range []string{objects, before} {
			if _, err := k.do(ctx, []byte(text), "delete", "--ignore-not-found", untilPodsEnd, "--filename=-"); err != nil {
				return err
			}
		}
		// Earlier versions kept the CPU workers beside those with a GPU, and so does a switch that is interrupted.
		if _, err := k.do(ctx, nil, "delete", "deployments", untilPodsEnd, workerSelector(c.Name())); err != nil {
			return err
		}
		if _, err := k.do(ctx, nil, "delete", "persistentvolumeclaims,secrets", "--selector=app.kubernetes.io/name="+c.Name()); err != nil {
			return err
		}
		if kept := k.removeNamespace(ctx); kept != "" {
			note(kept)
		}
	}
	return os.RemoveAll(c.dir)
}
