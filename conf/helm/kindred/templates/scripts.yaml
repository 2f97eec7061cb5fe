apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "kindred.fullname" . }}-scripts
  labels: {{- include "kindred.labels" . | nindent 4 }}
data: {{- (.Files.Glob "files/lifecycle.sh").AsConfig | nindent 2 }}
