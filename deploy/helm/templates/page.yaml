{{- $name := .Release.Name }}
{{- with .Values.page.ingress }}
{{- if .host }}
{{- if not $.Values.page.port }}
{{- fail "page.ingress.host requires page.port, the port of the coordinators' dashboard, such as 4280" }}
{{- end -}}
# The page of runs, for browsers.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {app.kubernetes.io/name: {{ $name }}}
  {{- with .annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .class }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  {{- if .tls }}
  tls:
    - {hosts: [{{ .host | quote }}], secretName: {{ .tls | quote }}}
  {{- end }}
  rules:
    - host: {{ .host | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: {{ $name }}, port: {name: page}}}
{{- end }}
{{- end }}
