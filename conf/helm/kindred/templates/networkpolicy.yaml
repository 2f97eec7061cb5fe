{{- $policy := .Values.networkPolicy | default dict }}
{{- if dig "enabled" (or $policy.ingress $policy.egress) $policy }}
{{- $name := include "kindred.fullname" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ quote $name }}
  labels: {{- merge (include "kindred.labels" . | fromYaml) ($policy.labels | default dict) | toYaml | nindent 4 }}
  {{- with $policy.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  podSelector:
    matchLabels: {{- include "kindred.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if $policy.egress }}, Egress{{ end }}]
  ingress:
    # All ports, because `kindred status` in one pod asks the others.
    - from:
        - podSelector:
            matchLabels: {{- include "kindred.selector" . | nindent 14 }}
    {{- if .Values.backup.enabled }}
    - from:
        - podSelector:
            matchLabels: {app: {{ $name }}-backup}
      ports: [{port: 6379}, {port: 6479}]
    {{- end }}
    {{- with $policy.ingress }}
    {{- toYaml . | nindent 4 }}
    {{- else }}
    - ports: [{port: 6379}, {port: 6479}, {port: 6679}]
    {{- end }}
  {{- with $policy.egress }}
  egress:
    - to:
        - podSelector:
            matchLabels: {{- include "kindred.selector" $ | nindent 14 }}
    # The nodes find each other by DNS.
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
