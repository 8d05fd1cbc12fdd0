# Workers come and go: scale them as you like, preempt them when you must. SIGTERM hands their packs over within 5 s.
# replicas is left out: each upgrade would undo what kubectl scale, an autoscaler or the coordinator has chosen.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: CLUSTER-worker-tpu
  labels: {app.kubernetes.io/name: CLUSTER, app.kubernetes.io/component: worker-tpu}
  annotations: # by which the coordinator sets how many there are
    drey/min: "0"
    drey/max: "9999"
    drey/idle: "5m"
spec:
  strategy:
    rollingUpdate: {maxUnavailable: 1, maxSurge: 1}
  selector:
    matchLabels: {app.kubernetes.io/name: CLUSTER, app.kubernetes.io/component: worker-tpu}
  template:
    metadata:
      labels:
        "app.kubernetes.io/component": "worker-tpu"
        "app.kubernetes.io/name": "CLUSTER"
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 15
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      imagePullSecrets:
        - name: "PULLSECRET"
      nodeSelector:
        "SELECTOR": "SELECTOR"
        "cloud.google.com/gke-tpu-accelerator": "tpu-v5-lite-podslice"
        "cloud.google.com/gke-tpu-topology": "1x1"
      tolerations: # of a node that is lost, for little longer than the others wait for its workers
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        - effect: NoSchedule
          key: google.com/tpu
          operator: Exists
      containers:
        - name: worker
          image: "REGISTRY/IMAGE:TAG"
          imagePullPolicy: IfNotPresent
          args:
            - worker
            - --cluster=nats://CLUSTER:4222
            - --certs=/certs
            - --observe=0.0.0.0:9222
            - --engine=xla:tpu
          env:
            - name: DREY_XLA_PROGRAMS # the home directory is read-only
              value: /programs
            - name: DREY_NODE # for drey workers, the dashboard and the metrics
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: GOMEMLIMIT # about 80 % of the limit
              value: "62216MiB"
          terminationMessagePolicy: FallbackToLogsOnError # drey watch quotes the last line of a worker that fails
          ports:
            - {name: observe, containerPort: 9222}
          readinessProbe:
            httpGet: {path: /readyz, port: observe}
            periodSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: observe}
            failureThreshold: 6
          resources: # a pack at once for each whole processor of the limit
            limits:
              google.com/tpu: 1
              memory: 77770Mi
            requests:
              cpu: "8888"
              ephemeral-storage: 66660Mi
              memory: 77770Mi
          envFrom:
            - secretRef:
                name: CLUSTER-storage
                optional: true
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: certs, mountPath: /certs, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: programs, mountPath: /programs}
      volumes:
        - name: certs
          secret: {secretName: CLUSTER-worker, defaultMode: 0440}
        - name: tmp # has a worker's part of the rows that don't fit in memory
          emptyDir: {}
        - name: programs # that XLA has compiled, which outlast a restart of the container
          emptyDir: {}
