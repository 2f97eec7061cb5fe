{{/* At most 45 characters, because the name of a CronJob may have 52. */}}
{{- define "kindred.fullname" -}}
{{- $name := contains .Chart.Name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) | lower | replace "." "-" -}}
{{- if gt (len $name) 45 -}}
{{- $name = printf "%s-%s" (trunc 36 $name) (sha256sum $name | trunc 8) -}}
{{- end -}}
{{- .Values.fullnameOverride | default $name -}}
{{- end -}}

{{- define "kindred.secretName" -}}
{{- .Values.auth.existingSecret | default (include "kindred.fullname" .) -}}
{{- end -}}

{{/* The selector of an existing StatefulSet cannot change. */}}
{{- define "kindred.selector" -}}
app: {{ include "kindred.fullname" . | quote }}
{{- end -}}

{{- define "kindred.labels" -}}
{{ include "kindred.selector" . }}
app.kubernetes.io/name: kindred
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* Text as an argument or a variable of a container, in which Kubernetes would expand $(NAME). */}}
{{- define "kindred.literal" -}}
{{- . | replace "$" "$$" | quote -}}
{{- end -}}

{{- define "kindred.passwordRef" -}}
name: {{ include "kindred.secretName" . | quote }}
key: {{ required "backup and serviceMonitor need auth.passwordKey" .Values.auth.passwordKey | quote }}
{{- end -}}

{{/* `options` as flags. toJson keeps a large number from becoming 1e+06. */}}
{{- define "kindred.optionFlags" -}}
{{- range $name, $value := omit .Values.options "http-hosts" }}
{{- if kindIs "bool" $value }}
- --{{ $name }}={{ ternary "yes" "no" $value }}
{{- else if kindIs "string" $value }}
- {{ printf "--%s=%s" $name $value | include "kindred.literal" }}
{{- else if not (kindIs "invalid" $value) }}
- --{{ $name }}={{ toJson $value }}
{{- end }}
{{- end }}
{{- end -}}

{{/* What the pods of the nodes and of the backup have in common. */}}
{{- define "kindred.podSettings" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "kindred.containerSettings" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}
