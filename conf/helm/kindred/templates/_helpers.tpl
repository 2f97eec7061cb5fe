{{/* At most 45 characters, because the name of a CronJob may have 52. */}}
{{- define "kindred.fullname" -}}
{{- $chart := .Values.nameOverride | default .Chart.Name -}}
{{- $name := contains $chart .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $chart) | lower | replace "." "-" -}}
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
{{- with omit (.Values.commonLabels | default dict) "app" "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "kindred.serviceAccountName" -}}
{{- with .Values.serviceAccount -}}
{{- if .name }}{{ .name }}{{ else if .create }}{{ include "kindred.fullname" $ }}{{ end -}}
{{- end -}}
{{- end -}}

{{- define "kindred.image" -}}
{{- $path := .Values.image.repository -}}
{{- with (.Values.global).imageRegistry | default .Values.image.registry -}}
{{- $path = regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" $path "" | printf "%s/%s" (trimSuffix "/" .) -}}
{{- end -}}
{{ $path }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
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
{{- else if kindIs "map" $value }}
{{- range $from, $to := $value }}
- {{ printf "--%s=%s %q" $name $from $to | include "kindred.literal" }}
{{- end }}
{{- else if kindIs "slice" $value }}
{{- range $value }}
- {{ printf "--%s=%s" $name . | include "kindred.literal" }}
{{- end }}
{{- else if not (kindIs "invalid" $value) }}
- --{{ $name }}={{ toJson $value }}
{{- end }}
{{- end }}
{{- end -}}

{{/* What the pods of the nodes and of the backup have in common. */}}
{{- define "kindred.podSettings" -}}
automountServiceAccountToken: {{ (.Values.serviceAccount).automount | default false }}
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $field, $value := pick .Values "priorityClassName" "runtimeClassName" }}
{{- with $value }}
{{ $field }}: {{ quote . }}
{{- end }}
{{- end }}
{{- $secrets := list }}
{{- range list (.Values.global).imagePullSecrets .Values.imagePullSecrets .Values.image.pullSecrets }}
{{- range . }}
{{- if kindIs "map" . }}{{ $secrets = append $secrets .name }}{{ else }}{{ $secrets = append $secrets . }}{{ end }}
{{- end }}
{{- end }}
{{- with uniq $secrets }}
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
image: {{ include "kindred.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- /* `helm upgrade --reuse-values` passes the defaults of an older chart, which lack newer values. */}}
securityContext:
  {{- if hasKey .Values "securityContext" }}
  {{- toYaml .Values.securityContext | nindent 2 }}
  {{- else }}
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
  {{- end }}
{{- end -}}

{{/* Before it catches up, a node has an hour to open its store and to reach a majority. */}}
{{- define "kindred.defaultProbes" -}}
{{- $scheme := empty .Values.tls.existingSecret | ternary "HTTP" "HTTPS" -}}
{{- $period := (.Values.startupProbe).periodSeconds | default 2 -}}
startupProbe:
  exec:
    command: [bash, /opt/kindred/lifecycle.sh, has-started, "{{ int .Values.rollout.catchUpSeconds }}"]
  periodSeconds: {{ $period }}
  timeoutSeconds: 10
  failureThreshold: {{ div (add .Values.rollout.catchUpSeconds 3600) $period }}
livenessProbe:
  httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
  terminationGracePeriodSeconds: 60
readinessProbe:
  httpGet: {path: /health/serving, port: http, scheme: {{ $scheme }}}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 2
{{- end -}}

{{/* The keys of the TLS secret. */}}
{{- define "kindred.tlsKeys" -}}
cert: {{ .Values.tls.serverPublicKey | default "tls.crt" | quote }}
key: {{ .Values.tls.serverKey | default "tls.key" | quote }}
ca: {{ .Values.tls.caPublicKey | default "ca.crt" | quote }}
{{- end -}}
