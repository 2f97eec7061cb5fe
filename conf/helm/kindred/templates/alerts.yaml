{{- if .Values.alerts.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "kindred.fullname" . | quote }}
  labels: {{- mergeOverwrite (include "kindred.labels" . | fromYaml) .Values.alerts.labels | toYaml | nindent 4 }}
  {{- with .Values.alerts.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec: {{- .Files.Get "files/alerts.yml" | nindent 2 }}
{{- end }}
