{{- $name := .Release.Name }}
{{- if .Values.networkPolicies -}}
# Nothing reaches drey's pods, and they reach nothing, but for what stands here.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-nothing
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}}
  policyTypes: [Ingress, Egress]
---
# Coordinators: among themselves; from workers, and from pods that are labelled as clients; metrics from anywhere in the cluster.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-coordinator
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ $name }}}
        - podSelector:
            matchLabels: {drey-client: "true"}
      ports:
        - {protocol: TCP, port: nats}
    {{- if gt (int .Values.coordinators.count) 1 }}
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
      ports:
        - {protocol: TCP, port: raft}
        - {protocol: TCP, port: routes}
    {{- end }}
    - from:
        - namespaceSelector: {}
      ports:
        - {protocol: TCP, port: observe}
    {{- if .Values.page.port }}
    - ports: # the page, which asks for credentials itself: from wherever an ingress is
        - {protocol: TCP, port: page}
    {{- end }}
  egress:
    {{- if gt (int .Values.coordinators.count) 1 }}
    - to:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
      ports:
        - {protocol: TCP, port: raft}
        - {protocol: TCP, port: routes}
    {{- end }}
    {{- if .Values.scaling }}
    - ports: # Kubernetes itself, for the number of workers
        - {protocol: TCP, port: 443}
        - {protocol: TCP, port: 6443}
    {{- end }}
    - ports: # names; OpenShift's are at 5353
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
        - {protocol: UDP, port: 5353}
        - {protocol: TCP, port: 5353}
    {{- with .Values.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
---
# Workers: to the coordinators' NATS, and nowhere else; metrics from anywhere in the cluster.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-worker
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: NotIn, values: [coordinator]}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector: {}
      ports:
        - {protocol: TCP, port: observe}
  egress:
    - to:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: coordinator}
      ports:
        - {protocol: TCP, port: nats}
    - ports: # names; OpenShift's are at 5353
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
        - {protocol: UDP, port: 5353}
        - {protocol: TCP, port: 5353}
    {{- with .Values.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
