{{- /* A scalar as text, or nothing if it is unset. A values file makes floats of integers, which would print as 1e+06. */}}
{{- define "drey.text" -}}
{{- if kindIs "float64" . }}{{ if eq . (float64 (int .)) }}{{ int . }}{{ else }}{{ . }}{{ end }}{{ else if not (kindIs "invalid" .) }}{{ . }}{{ end }}
{{- end }}

{{- /* A container's image and pull policy. Takes a list of the root context and the values of the pod's group. */}}
{{- define "drey.image" -}}
{{- $root := index . 0 }}
{{- $group := index . 1 }}
{{- $own := $group.image | default dict }}
{{- $repository := $own.repository | default $root.Values.image.repository }}
{{- $tag := include "drey.text" $root.Values.image.tag | default $root.Chart.AppVersion }}
{{- /* The common image has no libc, which XLA's plugins need. */}}
{{- range $device := list "cuda" "tpu" }}
{{- if and (eq ($group.engine | default "") (printf "xla:%s" $device)) (not $own.repository) }}
{{- $tag = printf "%s-%s" (trimSuffix (printf "-%s" $device) $tag) $device }}
{{- end }}
{{- end -}}
image: {{ printf "%s:%s" $repository (include "drey.text" $own.tag | default $tag) | quote }}
{{- /* A name without a slash would be pulled from Docker Hub's official images, which are not ours. */}}
imagePullPolicy: {{ if contains "/" $repository }}{{ $root.Values.image.pullPolicy }}{{ else }}Never{{ end }}
{{- end }}

{{- /* A map of labels or annotations as lines, each after a line break. Values must be strings, which --set doesn't ensure. */}}
{{- define "drey.strings" -}}
{{- range $key, $value := . }}
{{ $key | quote }}: {{ include "drey.text" $value | quote }}
{{- end }}
{{- end }}

{{- /* A pod's labels and annotations. Takes a list of the root context, the group's values and drey's own labels, which win. */}}
{{- define "drey.metadata" -}}
{{- $all := (index . 0).Values }}
{{- $group := index . 1 -}}
labels:
{{- include "drey.strings" (mergeOverwrite dict ($all.podLabels | default dict) ($group.podLabels | default dict) (index . 2)) | trim | nindent 2 }}
{{- with mergeOverwrite dict ($all.podAnnotations | default dict) ($group.podAnnotations | default dict) }}
annotations:
{{- include "drey.strings" . | trim | nindent 2 }}
{{- end }}
{{- end }}

{{- /* The items of a list value for all pods, then those for the group. Takes a list of the root context, the group's values and the key. */}}
{{- define "drey.items" -}}
{{- $key := index . 2 }}
{{- with concat (index (index . 0).Values $key | default list) (index (index . 1) $key | default list) }}
{{- toYaml . }}
{{- end }}
{{- end }}

{{- /* What the specs of all pods share. Takes a list of the root context and the group's values. */}}
{{- define "drey.pod" -}}
{{- $all := (index . 0).Values }}
{{- /* helm upgrade --reuse-values lacks the values that an older chart did not have. */}}
{{- $user := include "drey.text" $all.runAsUser | default "65532" }}
{{- $group := include "drey.text" $all.runAsGroup | default "65532" -}}
securityContext:
  runAsNonRoot: true
  {{- if ne $user "auto" }}
  runAsUser: {{ $user }}
  runAsGroup: {{ $group }}
  fsGroup: {{ $group }}
  {{- end }}
  seccompProfile: {type: RuntimeDefault}
{{- with (index . 1).priorityClass | default $all.priorityClass }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- with $all.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* What all containers share. Takes the same list. */}}
{{- define "drey.container" -}}
{{- with include "drey.items" (append . "envFrom") -}}
envFrom:
  {{- . | nindent 2 }}
{{ end -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- /* Go's limit of memory, about 80 % of the container's, for who has its resources. */}}
{{- define "drey.memory" -}}
{{- $limit := (.limits | default dict).memory | default "" }}
{{- if hasSuffix "Gi" $limit -}}
- name: GOMEMLIMIT # about 80 % of the limit
  value: {{ printf "%dMiB" (mul 819 (trimSuffix "Gi" $limit | int)) | quote }}
{{- else if hasSuffix "Mi" $limit -}}
- name: GOMEMLIMIT # about 80 % of the limit
  value: {{ printf "%dMiB" (div (mul 8 (trimSuffix "Mi" $limit | int)) 10) | quote }}
{{- end }}
{{- end }}

{{- /* The names at which coordinators are reached, with commas between. */}}
{{- define "drey.hosts" -}}
{{- $name := .Release.Name }}
{{- $hosts := list $name (printf "%s.%s" $name .Release.Namespace) (printf "%s.%s.svc" $name .Release.Namespace) }}
{{- range $i := until (int .Values.coordinators.count) }}
{{- $hosts = append $hosts (printf "%s-coordinator-%d.%s-coordinator" $name $i $name) }}
{{- end }}
{{- concat $hosts .Values.certificates.hosts | join "," }}
{{- end }}

{{- /* What the pods of a group of workers are called. */}}
{{- define "drey.workers" -}}
{{- if eq . "cpu" }}worker{{ else }}worker-{{ . }}{{ end }}
{{- end }}

{{- /* The service account with which coordinators scale the workers. */}}
{{- define "drey.account" -}}
{{- .Values.coordinators.serviceAccount | default (printf "%s-coordinator" .Release.Name) | quote }}
{{- end }}
