# A cluster of drey in one namespace: kubectl apply -k deploy/k8s. docs/clusters/kubernetes.md says what it needs: two Secrets, an image.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - coordinator.yaml
  - worker.yaml
  - network.yaml
images:
  - name: registry.invalid/drey # a reserved domain, from which nothing can be pulled
    newName: registry.invalid/drey # REGISTRY/drey, from drey image --registry
    newTag: "0.2.0" # another one for each image: pods that start later would else get a newer drey, and only workers of one version share a run
