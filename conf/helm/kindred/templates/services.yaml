apiVersion: v1
kind: Service
metadata:
  name: {{ include "kindred.fullname" . | quote }}
  labels: {{- include "kindred.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  # The pods find each other by name before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "kindred.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379}
    - {name: cluster, port: 6479}
    - {name: peer, port: 6579}
    - {name: http, port: 6679}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kindred.fullname" . }}-client
  labels: {{- merge (include "kindred.labels" . | fromYaml) (.Values.service.labels | default dict) | toYaml | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- range $field, $value := pick .Values.service "clusterIP" "loadBalancerClass" "loadBalancerSourceRanges" }}
  {{- with $value }}
  {{ $field }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector: {{- include "kindred.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379{{ with .Values.service.nodePort }}, nodePort: {{ int . }}{{ end }}{{ with .Values.service.appProtocol }}, appProtocol: {{ quote . }}{{ end }}}
    - {name: cluster, port: 6479}
    - {name: http, port: 6679}
