{{- $name := .Release.Name }}
{{- $from := .Values.certificates.from }}
{{- $pod := list . dict }}
{{- if eq $from "job" -}}
# A job that makes the certificates, as Secrets, before all else. It leaves those that are there, and gives them new ones in time.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-certificates
  annotations: {helm.sh/hook: "pre-install,pre-upgrade", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-certificates
  annotations: {helm.sh/hook: "pre-install,pre-upgrade", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [get, create, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-certificates
  annotations: {helm.sh/hook: "pre-install,pre-upgrade", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-certificates}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-certificates, namespace: {{ .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-certificates
  annotations: {helm.sh/hook: "pre-install,pre-upgrade", helm.sh/hook-weight: "1", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
spec:
  backoffLimit: 3
  template:
    metadata:
      {{- include "drey.metadata" (append $pod (dict "app.kubernetes.io/name" (printf "%s-certificates" $name))) | nindent 6 }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $name }}-certificates
      {{- include "drey.pod" $pod | nindent 6 }}
      {{- with .Values.coordinators.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.coordinators.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: certificates
          {{- include "drey.image" $pod | nindent 10 }}
          args:
            - certs
            - --secrets={{ $name }}
            - --hosts={{ include "drey.hosts" . }}
          {{- with .Values.env }}
          env:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
          {{- include "drey.container" $pod | nindent 10 }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- with include "drey.items" (append $pod "extraVolumeMounts") }}
            {{- . | nindent 12 }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- with include "drey.items" (append $pod "extraVolumes") }}
        {{- . | nindent 8 }}
        {{- end }}
{{- else if eq $from "cert-manager" -}}
# An authority of the cluster's own, and a certificate for each role: the organizational unit is the role. cert-manager renews them.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-authority
spec:
  isCA: true
  commonName: {{ $name }}
  secretName: {{ $name }}-authority
  duration: 87600h # ten years
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {kind: Issuer, name: {{ $name }}-self}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}
spec:
  ca: {secretName: {{ $name }}-authority}
{{- range $role := list "coordinator" "worker" "client" "viewer" }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $role }}
spec:
  commonName: {{ $role }}
  subject: {organizationalUnits: [{{ $role }}]}
  secretName: {{ $name }}-{{ $role }}
  duration: 8760h # a year
  renewBefore: 1440h
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  {{- if eq $role "coordinator" }}
  usages: [digital signature, client auth, server auth]
  dnsNames:
    {{- range include "drey.hosts" $ | splitList "," }}
    - {{ . | quote }}
    {{- end }}
  {{- else }}
  usages: [digital signature, client auth]
  {{- end }}
  issuerRef: {kind: Issuer, name: {{ $name }}}
{{- end }}
{{- end }}
