# Coordinators: Raft, the NATS servers with their streams, and all draws, each with a volume of its own. One may be lost at any time, its volume
# too: it comes back under its name with an empty one.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: drey-coordinator
  labels: {app.kubernetes.io/name: drey, app.kubernetes.io/component: coordinator}
spec:
  replicas: 3
  serviceName: drey-coordinator
  podManagementPolicy: Parallel # none is ready before two are there, the first time before all are
  selector:
    matchLabels: {app.kubernetes.io/name: drey, app.kubernetes.io/component: coordinator}
  template:
    metadata:
      labels:
        "app.kubernetes.io/component": "coordinator"
        "app.kubernetes.io/name": "drey"
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      affinity: # never two on one node: with it the cluster would stand still
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: drey, app.kubernetes.io/component: coordinator}
      containers:
        - name: coordinator
          image: "registry.invalid/drey:0.2.0"
          imagePullPolicy: IfNotPresent
          args:
            - coordinator
            - --dir=/data
            - --listen=0.0.0.0:4222
            - --id=$(POD_NAME)
            - --peers=drey-coordinator-0=drey-coordinator-0.drey-coordinator,drey-coordinator-1=drey-coordinator-1.drey-coordinator,drey-coordinator-2=drey-coordinator-2.drey-coordinator
            - --certs=/certs
            - --observe=0.0.0.0:9222
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: GOMEMLIMIT # about 80 % of the limit
              value: "1638MiB"
          ports:
            - {name: nats, containerPort: 4222}
            - {name: raft, containerPort: 4223}
            - {name: routes, containerPort: 4224}
            - {name: observe, containerPort: 9222}
          readinessProbe:
            httpGet: {path: /readyz, port: observe}
            periodSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: observe}
            initialDelaySeconds: 10
            failureThreshold: 6
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: certs, mountPath: /certs, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: certs
          secret: {secretName: drey-coordinator, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 200Gi} # of all draws, and of messages
---
# The coordinators by name, for one another and for who connects: before they are ready too, since they become it together.
apiVersion: v1
kind: Service
metadata:
  name: drey-coordinator
  labels: {app.kubernetes.io/name: drey, app.kubernetes.io/component: coordinator}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: drey, app.kubernetes.io/component: coordinator}
  ports:
    - {name: nats, port: 4222, targetPort: nats}
    - {name: raft, port: 4223, targetPort: raft}
    - {name: routes, port: 4224, targetPort: routes}
    - {name: observe, port: 9222, targetPort: observe}
---
# What workers and clients connect to: nats://drey:4222.
apiVersion: v1
kind: Service
metadata:
  name: drey
  labels: {app.kubernetes.io/name: drey, app.kubernetes.io/component: coordinator}
spec:
  selector: {app.kubernetes.io/name: drey, app.kubernetes.io/component: coordinator}
  ports:
    - {name: nats, port: 4222, targetPort: nats}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: drey-coordinator
  labels: {app.kubernetes.io/name: drey, app.kubernetes.io/component: coordinator}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: drey, app.kubernetes.io/component: coordinator}
