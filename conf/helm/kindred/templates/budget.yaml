{{- if .Values.podDisruptionBudget | default dict | dig "enabled" true }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "kindred.fullname" . | quote }}
  labels: {{- include "kindred.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  {{- with (.Values.podDisruptionBudget).unhealthyPodEvictionPolicy }}
  unhealthyPodEvictionPolicy: {{ . }}
  {{- end }}
  selector:
    matchLabels: {{- include "kindred.selector" . | nindent 6 }}
{{- end }}
