{{- $name := .Release.Name }}
{{- $c := .Values.coordinators }}
{{- $pod := list . $c }}
{{- $several := gt (int $c.count) 1 }}
{{- $before := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-coordinator" $name) }}
{{- if $before }}
{{- if ne (int $before.spec.replicas) (int $c.count) }}
{{- fail (printf "coordinators.count: this cluster was made with %d, and can't have %d: install another one, under another name" (int $before.spec.replicas) (int $c.count)) }}
{{- end }}
{{- end }}
{{- if $several -}}
# Coordinators: Raft, the NATS servers with their streams, and all draws, each with a volume of its own. One may be lost at any time, its volume
# too: it comes back under its name with an empty one.
{{- else -}}
# The coordinator: decisions, the NATS server with its streams, and all draws, on a volume.
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-coordinator
  labels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
spec:
  replicas: {{ int $c.count }}
  serviceName: {{ $name }}-coordinator
  podManagementPolicy: Parallel # none is ready before two are there, the first time before all are
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
  template:
    metadata:
      {{- include "drey.metadata" (append $pod (dict "app.kubernetes.io/name" $name "app.kubernetes.io/component" "coordinator")) | nindent 6 }}
    spec:
      {{- if .Values.scaling }}
      serviceAccountName: {{ include "drey.account" . }} # which may change how many workers there are
      {{- else }}
      automountServiceAccountToken: false
      {{- with $c.serviceAccount }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      {{- end }}
      terminationGracePeriodSeconds: 30
      {{- include "drey.pod" $pod | nindent 6 }}
      {{- with $c.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $c.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if $several }}
      affinity: # never two on one node: with it the cluster would stand still
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
      {{- end }}
      containers:
        - name: coordinator
          {{- include "drey.image" $pod | nindent 10 }}
          args:
            - coordinator
            - --dir=/data
            - --listen=0.0.0.0:4222
            - --id=$(POD_NAME)
            {{- if $several }}
            {{- $peers := list }}
            {{- range $i := until (int $c.count) }}
            {{- $peers = append $peers (printf "%s-coordinator-%d=%s-coordinator-%d.%s-coordinator" $name $i $name $i $name) }}
            {{- end }}
            - --peers={{ join "," $peers }}
            {{- end }}
            - --certs=/certs
            - --observe=0.0.0.0:9222
            {{- if .Values.scaling }}
            - --scale=app.kubernetes.io/name={{ $name }}
            {{- end }}
            {{- with .Values.page }}
            {{- if .port }}
            - --page=0.0.0.0:{{ int .port }}
            {{- if .ingress.host }}
            - --page-url={{ .ingress.url | default (printf "http%s://%s" (and .ingress.tls "s") .ingress.host) }}
            {{- end }}
            {{- end }}
            {{- end }}
            {{- range $c.args }}
            - {{ . | quote }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- with include "drey.memory" $c.resources }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- with include "drey.items" (append $pod "env") }}
            {{- . | nindent 12 }}
            {{- end }}
          ports:
            - {name: nats, containerPort: 4222}
            {{- if $several }}
            - {name: raft, containerPort: 4223}
            - {name: routes, containerPort: 4224}
            {{- end }}
            - {name: observe, containerPort: 9222}
            {{- if .Values.page.port }}
            - {name: page, containerPort: {{ int .Values.page.port }}}
            {{- end }}
          readinessProbe:
            httpGet: {path: /readyz, port: observe}
            periodSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: observe}
            initialDelaySeconds: 10
            failureThreshold: 6
          resources:
            {{- toYaml $c.resources | nindent 12 }}
          {{- include "drey.container" $pod | nindent 10 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: certs, mountPath: /certs, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- with include "drey.items" (append $pod "extraVolumeMounts") }}
            {{- . | nindent 12 }}
            {{- end }}
      volumes:
        - name: certs
          secret: {secretName: {{ $name }}-coordinator, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
        {{- with include "drey.items" (append $pod "extraVolumes") }}
        {{- . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $c.storage.class }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ $c.storage.size }}} # of all draws, and of messages
---
# The coordinators by name, for one another and for who connects: before they are ready too, since they become it together.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-coordinator
  labels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
  ports:
    - {name: nats, port: 4222, targetPort: nats}
    {{- if $several }}
    - {name: raft, port: 4223, targetPort: raft}
    - {name: routes, port: 4224, targetPort: routes}
    {{- end }}
    - {name: observe, port: 9222, targetPort: observe}
---
# What workers and clients connect to: nats://{{ $name }}:4222.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
spec:
  selector: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
  ports:
    - {name: nats, port: 4222, targetPort: nats}
    {{- if .Values.page.port }}
    - {name: page, port: {{ int .Values.page.port }}, targetPort: page}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}-coordinator
  labels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
