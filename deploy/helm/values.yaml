# What a cluster of drey is made of. Each of these can be set with --set or -f of helm install; docs/clusters/kubernetes.md has examples.

# The image of coordinators and workers.
image:
  repository: drey # REGISTRY/drey, from drey image --registry. A name without a slash is never pulled: the nodes must have it
  tag: "" # another one for each image, since only workers of one version share a run; default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets for the registry

# Settings of all pods, including the job that creates the certificates.
podLabels: {}
podAnnotations: {}
env: [] # as in a container: [{name: AWS_REGION, value: eu-west-1}]
envFrom: [] # likewise: [{secretRef: {name: storage}}]
extraVolumes: []
extraVolumeMounts: []
priorityClass: ""
runAsUser: 65532 # any ID but 0. auto leaves user and group to the platform, as OpenShift requires
runAsGroup: 65532 # also owns the volumes

# Coordinators give chains to workers, and store all draws.
coordinators:
  count: 1 # 3: the cluster outlives the loss of a node. They need three nodes, for no two are on one. It can't be changed later
  storage:
    size: 20Gi # of each one: all draws, and messages
    class: "" # default: the cluster's own
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 2Gi}
  nodeSelector: {}
  tolerations: []
  args: [] # more flags of drey coordinator
  serviceAccount: "" # an existing one, which gets the right to scale the workers; default: the chart creates one
  podLabels: {} # this and the next six add to, or override, the values for all pods
  podAnnotations: {}
  env: []
  envFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  priorityClass: ""

# Workers run chains. Each group is a Deployment of its own, if max is not 0. Between min and max there are as many as have work.
# All groups get the variables of the Secret NAME-storage, if there is one: credentials for object storage.
workers:
  cpu:
    min: 0
    max: 10
    idle: 5m # how long workers stay that nobody needs any more
    resources: # a chain at once for each whole processor of the limit
      requests: {cpu: "1", memory: 1Gi}
      limits: {cpu: "1", memory: 1Gi}
    image: {repository: "", tag: ""} # where they are others than above
    engine: auto
    runtimeClass: ""
    nodeSelector: {}
    tolerations: [] # of nodes that are cheap because they may be taken away, for example
    args: [] # more flags of drey worker
    serviceAccount: "" # an existing one, for example with a cloud identity for object storage
    podLabels: {} # this and the next six add to, or override, the values for all pods
    podAnnotations: {}
    env: []
    envFrom: []
    extraVolumes: []
    extraVolumeMounts: []
    priorityClass: ""
  cuda: # its default image is the common one with -cuda after the tag: drey image --engine xla:cuda --tag TAG-cuda builds it
    max: 0
    resources: # a pack at once for each GPU. Ephemeral storage holds compiled programs, and rows that don't fit in memory
      requests: {cpu: "1", memory: 8Gi, ephemeral-storage: 10Gi}
      limits: {memory: 8Gi, nvidia.com/gpu: 1}
    engine: xla:cuda
    nodeSelector: {} # GKE Autopilot requires one, such as {cloud.google.com/gke-accelerator: nvidia-l4}
    tolerations:
      - {key: nvidia.com/gpu, operator: Exists, effect: NoSchedule}
  tpu: # likewise with -tpu
    max: 0
    resources:
      requests: {cpu: "1", memory: 8Gi, ephemeral-storage: 10Gi}
      limits: {memory: 8Gi, google.com/tpu: 1}
    engine: xla:tpu
    nodeSelector: {cloud.google.com/gke-tpu-accelerator: tpu-v5-lite-podslice, cloud.google.com/gke-tpu-topology: 1x1}
    tolerations:
      - {key: google.com/tpu, operator: Exists, effect: NoSchedule}

# Whether the leading coordinator sets how many workers there are. If not, kubectl scale or an autoscaler of yours does.
scaling: true

# Connections are encrypted, and a certificate says what its owner may do.
certificates:
  from: job # job: one that makes them before the install; cert-manager: which renews them; secrets: NAME-coordinator and NAME-worker are there already
  hosts: [] # more names and addresses at which people reach the coordinators

# The page of runs, which coordinators serve. drey page opens it in any case, through a forward.
page:
  port: 0 # 0: each serves it within its own pod alone, for kubectl port-forward
  ingress:
    host: "" # "": no ingress
    class: ""
    tls: "" # the name of a Secret with the host's certificate
    url: "" # where people reach the page; default: https://HOST with tls, or else http://HOST
    annotations: {}

# What Prometheus' operator reads.
monitoring:
  pods: false # a PodMonitor of all pods
  alerts: false # a PrometheusRule
  labels: {} # by which the operator finds them

networkPolicies: true # nothing but workers and clients reaches the pods, and they reach nothing else
# More egress rules for coordinators and workers, such as [{ports: [{port: 443}]}] for object storage. GKE's Workload Identity
# also needs its metadata server: docs/clusters/kubernetes.md has the rules.
extraEgress: []
