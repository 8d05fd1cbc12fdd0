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
	"github.com/drey-sampler/drey/internal/cluster/kube"
)

// Where says which Kubernetes cluster is meant. What is empty is as the user's kubeconfig has it.
type Where struct{ Context, Namespace string }

// UpKubernetes has the cluster run on Kubernetes, and tells what it waits for. One that is there already, and that this machine does not know, is joined and
// left as it is. It fails after a time, which says how long nodes may take to come.
func (c *Cluster) UpKubernetes(ctx context.Context, where Where, want Options, told func(string)) error {
	told("asking Kubernetes")
	k, err := here(ctx, where.Context, where.Namespace)
	if err != nil {
		return err
	}
	if known := c.Kubernetes; known != nil {
		if (where.Context != "" || where.Namespace != "") && (known.Context != k.Context || known.Namespace != k.Namespace) {
			return fmt.Errorf("the cluster %s is in namespace %s of %s: choose another --name for one in namespace %s of %s", c.Name(), known.Namespace, known.Context, k.Namespace, k.Context)
		}
		k = known
	}
	if err := k.plan(ctx, c, want); err != nil {
		return err
	}
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return err
	}
	unlock, err := c.alone()
	if err != nil {
		return err
	}
	defer unlock()
	c.Kubernetes, c.Called, c.URL = k, time.Now(), fmt.Sprintf("kubernetes://%s/%s/%s", k.Context, k.Namespace, c.Name())
	if err := c.save(); err != nil { // drey down removes what there is, if this ends early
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

// set is a StatefulSet, as far as it matters here.
type set struct {
	Metadata struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Spec struct {
		Replicas int `json:"replicas"`
	} `json:"spec"`
	Status struct {
		Ready   int `json:"readyReplicas"`
		Updated int `json:"updatedReplicas"`
	} `json:"status"`
}

// What a cluster has of which nobody has said anything.
const (
	defaultImage   = "drey:1"
	defaultWorkers = 10
)

// plan finds out what there is, and what there is to be.
func (k *Kubernetes) plan(ctx context.Context, c *Cluster, want Options) error {
	var s set
	if err := k.get(ctx, &s, "statefulset", c.Name()+"-coordinator"); err != nil {
		return err
	}
	if s.Spec.Replicas > 0 {
		k.Coordinators = s.Spec.Replicas
		k.Joined = k.Joined || c.Kubernetes == nil
	}
	if k.Joined {
		if want != (Options{}) {
			return fmt.Errorf("others have made the cluster %s in namespace %s, and change it (docs/kubernetes.md): to join it, leave out --workers, --gpu and --image", c.Name(), k.Namespace)
		}
		return nil
	}
	if want.Workers > 0 {
		k.Workers, k.GPU = want.Workers, want.GPU
	}
	k.Workers, k.Image = cmp.Or(k.Workers, defaultWorkers), cmp.Or(want.Image, k.Image, defaultImage)
	if s.Spec.Replicas == 0 {
		k.Coordinators = k.room(ctx)
	}
	return nil
}

// room returns how many coordinators the nodes have room for: three on three nodes, so that one may be lost, or else one. Who may not see the nodes gets one.
func (k *Kubernetes) room(ctx context.Context) int {
	var nodes struct {
		Items []struct {
			Spec struct {
				Unschedulable bool `json:"unschedulable"`
				Taints        []struct {
					Effect string `json:"effect"`
				} `json:"taints"`
			} `json:"spec"`
		} `json:"items"`
	}
	if err := k.get(ctx, &nodes, "nodes"); err != nil {
		return 1
	}
	free := 0
	for _, n := range nodes.Items {
		taken := n.Spec.Unschedulable
		for _, t := range n.Spec.Taints {
			taken = taken || t.Effect != "PreferNoSchedule"
		}
		if !taken {
			free++
		}
	}
	if free >= 3 {
		return 3
	}
	return 1
}

// manifests returns the objects of the cluster: those that have to be done before the others are made, and the others.
func (k *Kubernetes) manifests(name string) (before, objects string) {
	return manifests.Of(&manifests.Cluster{Name: name, Namespace: k.Namespace, Image: k.Image, Coordinators: k.Coordinators, Workers: k.Workers, GPU: k.GPU})
}

// apply makes all objects, or changes them.
func (k *Kubernetes) apply(ctx context.Context, name string, told func(string)) error {
	before, objects := k.manifests(name)
	told("making the namespace and the certificates")
	if out, err := k.do(ctx, nil, "get", "namespace", k.Namespace, "--ignore-not-found", "--output=name"); err == nil && len(out) == 0 {
		if _, err := k.do(ctx, nil, "create", "namespace", k.Namespace); err != nil {
			return err
		}
	}
	if _, err := k.do(ctx, []byte(before), "delete", "--ignore-not-found", "--filename=-"); err != nil { // of one that was interrupted
		return err
	}
	if _, err := k.do(ctx, []byte(before), "apply", "--filename=-"); err != nil {
		return err
	}
	if err := k.certified(ctx, name, told); err != nil {
		return err
	}
	if _, err := k.do(ctx, []byte(before), "delete", "--ignore-not-found", "--filename=-"); err != nil {
		return err
	}
	if _, err := k.do(ctx, []byte(objects), "apply", "--filename=-"); err != nil {
		return err
	}
	return k.prune(ctx, name, objects)
}

// prune removes groups of workers that the cluster had, and is not to have any more.
func (k *Kubernetes) prune(ctx context.Context, name, objects string) error {
	out, err := k.do(ctx, nil, "get", "deployments", "--selector=app.kubernetes.io/name="+name, "--output=name")
	if err != nil {
		return err
	}
	for _, d := range strings.Fields(string(out)) {
		_, group, _ := strings.Cut(d, "/")
		if !strings.Contains(objects, "\n  name: "+group+"\n") {
			if _, err := k.do(ctx, nil, "delete", "deployment", group); err != nil {
				return err
			}
		}
	}
	return nil
}

// Times of starting.
const (
	askTime   = time.Second      // between two questions
	imageTime = 20 * time.Second // until an image that can't be pulled is taken for one that is not there
	startTime = 15 * time.Minute // until a cluster is given up that does not get ready: nodes may have to be made for it
)

// certified waits for the job that makes the certificates.
func (k *Kubernetes) certified(ctx context.Context, name string, told func(string)) error {
	return k.until(ctx, name+"-certificates", "making certificates", told, func() (bool, error) {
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
	return k.until(ctx, name, "starting coordinators", told, func() (bool, error) {
		var s set
		err := k.get(ctx, &s, "statefulset", name+"-coordinator")
		return s.Spec.Replicas > 0 && s.Status.Ready == s.Spec.Replicas && s.Status.Updated == s.Spec.Replicas, err
	})
}

// until asks until something is done, and tells what the pods of an app wait for.
func (k *Kubernetes) until(ctx context.Context, app, text string, told func(string), done func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	why, image := "", time.Now()
	for {
		told(strings.TrimSuffix(text+"\n"+why, "\n"))
		if ok, err := done(); err != nil || ok {
			return err
		}
		var pods kube.Pods
		if err := k.get(ctx, &pods, "pods", "--selector=app.kubernetes.io/name="+app+",app.kubernetes.io/component notin (worker,worker-cuda)"); err != nil {
			return err
		}
		if why = pods.Waiting(); !strings.Contains(why, "Image") {
			image = time.Now()
		} else if time.Since(image) > imageTime {
			return fmt.Errorf("the nodes can't get the image: %s. --image names one that they can pull (docs/kubernetes.md says how to make it)", why)
		}
		select {
		case <-time.After(askTime):
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return fmt.Errorf("the cluster is not ready after %v: %s", startTime, why)
			}
			return context.Cause(ctx)
		}
	}
}

// fetchCredentials takes the credentials of a client from the cluster.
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

// DownKubernetes removes all that the cluster has on Kubernetes, or forgets one that others keep.
func (c *Cluster) DownKubernetes(ctx context.Context) error {
	if k := c.Kubernetes; !k.Joined {
		before, objects := k.manifests(c.Name())
		for _, text := range []string{objects, before} {
			if _, err := k.do(ctx, []byte(text), "delete", "--ignore-not-found", "--filename=-"); err != nil {
				return err
			}
		}
		if _, err := k.do(ctx, nil, "delete", "persistentvolumeclaims,secrets", "--selector=app.kubernetes.io/name="+c.Name()); err != nil {
			return err
		}
	}
	return os.RemoveAll(c.dir)
}
