{{- $name := .Release.Name }}
{{- $first := true }}
{{- range $group, $w := .Values.workers }}
{{- if $w.max }}
{{- $component := include "drey.workers" $group }}
{{- $pod := list $ $w }}
{{- if not $first }}
---
{{ end }}
{{- if $first -}}
# Workers come and go: scale them as you like, preempt them when you must. SIGTERM hands their packs over within 5 s.
# replicas is left out: each upgrade would undo what kubectl scale, an autoscaler or the coordinator has chosen.
{{ end }}
{{- $first = false -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-{{ $component }}
  labels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: {{ $component }}}
  {{- if $.Values.scaling }}
  annotations: # by which the coordinator sets how many there are
    drey/min: {{ $w.min | default 0 | int | quote }}
    drey/max: {{ $w.max | int | quote }}
    drey/idle: {{ $w.idle | default "5m" | quote }}
  {{- end }}
spec:
  strategy:
    rollingUpdate: {maxUnavailable: 1, maxSurge: 1}
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: {{ $component }}}
  template:
    metadata:
      {{- include "drey.metadata" (append $pod (dict "app.kubernetes.io/name" $name "app.kubernetes.io/component" $component)) | nindent 6 }}
    spec:
      automountServiceAccountToken: false
      {{- with $w.serviceAccount }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      terminationGracePeriodSeconds: 15
      {{- include "drey.pod" $pod | nindent 6 }}
      {{- with $w.runtimeClass }}
      runtimeClassName: {{ . | quote }}
      {{- end }}
      {{- with $w.nodeSelector }}
      nodeSelector:
        {{- include "drey.strings" . | trim | nindent 8 }}
      {{- end }}
      tolerations: # of a node that is lost, for little longer than the others wait for its workers
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        {{- with $w.tolerations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      containers:
        - name: worker
          {{- include "drey.image" $pod | nindent 10 }}
          args:
            - worker
            - --cluster=nats://{{ $name }}:4222
            - --certs=/certs
            - --observe=0.0.0.0:9222
            {{- with $w.engine }}
            - --engine={{ . }}
            {{- end }}
            {{- /* Go uses at least two threads under any CPU limit, so the worker can't infer the limit from that. */}}
            {{- $limited := and (($w.resources | default dict).limits | default dict).cpu (not (contains "xla" ($w.engine | default ""))) }}
            {{- $slots := and $limited (not (contains "--slots" (join " " ($w.args | default list)))) }}
            {{- if $slots }}
            - --slots=$(CPU_LIMIT)
            {{- end }}
            {{- range $w.args }}
            - {{ . | quote }}
            {{- end }}
          {{- $memory := include "drey.memory" ($w.resources | default dict) }}
          env:
            - name: DREY_XLA_PROGRAMS # the home directory is read-only
              value: /programs
            - name: DREY_NODE # for drey workers, the dashboard and the metrics
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            {{- if $slots }}
            - name: CPU_LIMIT # rounded up
              valueFrom: {resourceFieldRef: {resource: limits.cpu}}
            {{- end }}
            {{- with $memory }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- with include "drey.items" (append $pod "env") }}
            {{- . | nindent 12 }}
            {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError # drey watch quotes the last line of a worker that fails
          ports:
            - {name: observe, containerPort: 9222}
          readinessProbe:
            httpGet: {path: /readyz, port: observe}
            periodSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: observe}
            failureThreshold: 6
          {{- with $w.resources }}
          resources: # a pack at once for each whole processor of the limit
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- /* Credentials for object storage, if somebody has made that Secret. */}}
          {{- $storage := dict "secretRef" (dict "name" (printf "%s-storage" $name) "optional" true) }}
          {{- include "drey.container" (list $ (dict "envFrom" (concat (list $storage) ($w.envFrom | default list)))) | nindent 10 }}
          volumeMounts:
            - {name: certs, mountPath: /certs, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: programs, mountPath: /programs}
            {{- with include "drey.items" (append $pod "extraVolumeMounts") }}
            {{- . | nindent 12 }}
            {{- end }}
      volumes:
        - name: certs
          secret: {secretName: {{ $name }}-worker, defaultMode: 0440}
        - name: tmp # has a worker's part of the rows that don't fit in memory
          emptyDir: {}
        - name: programs # that XLA has compiled, which outlast a restart of the container
          emptyDir: {}
        {{- with include "drey.items" (append $pod "extraVolumes") }}
        {{- . | nindent 8 }}
        {{- end }}
{{- end }}
{{- end }}
