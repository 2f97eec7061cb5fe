{{- if .Values.serviceMonitor.enabled }}
{{- $name := include "kindred.fullname" . }}
{{- $tlsKeys := include "kindred.tlsKeys" . | fromYaml }}
# A ServiceMonitor takes the user's name only from a secret.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-metrics
  labels: {{- include "kindred.labels" . | nindent 4 }}
data:
  username: {{ b64enc "default" }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ quote $name }}
  labels: {{- mergeOverwrite (include "kindred.labels" . | fromYaml) .Values.serviceMonitor.labels | toYaml | nindent 4 }}
  {{- with .Values.serviceMonitor.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- range $field, $value := pick .Values.serviceMonitor "podTargetLabels" "sampleLimit" "targetLimit" }}
  {{- with $value }}
  {{ $field }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector:
    matchLabels: {{- include "kindred.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      {{- range $field, $value := pick .Values.serviceMonitor "scrapeTimeout" "honorLabels" "metricRelabelings" }}
      {{- with $value }}
      {{ $field }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      basicAuth:
        username: {name: {{ $name }}-metrics, key: username}
        password: {{- include "kindred.passwordRef" . | nindent 10 }}
      relabelings:
        # The alerts expect a job for each cluster, with a name that begins with "kindred".
        - {action: replace, targetLabel: job, replacement: "kindred/{{ .Release.Namespace }}/{{ $name }}"}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
        {{- with .Values.serviceMonitor.relabelings }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.tls.existingSecret }}
      scheme: https
      tlsConfig:
        serverName: {{ $name }}-client.{{ $.Release.Namespace }}.svc
        ca:
          secret: {name: {{ quote . }}, key: {{ quote $tlsKeys.ca }}}
        {{- if $.Values.tls.authClients }}
        cert:
          secret: {name: {{ quote . }}, key: {{ quote $tlsKeys.cert }}}
        keySecret: {name: {{ quote . }}, key: {{ quote $tlsKeys.key }}}
        {{- end }}
      {{- end }}
{{- end }}
