{{- /* Renders nothing. It refuses values for which the schema could give no helpful message. */ -}}
{{- with .Values.auth }}
{{- if and .password .existingSecret }}
{{- fail "set either auth.password or auth.existingSecret, not both" }}
{{- else if and .configKey (not .existingSecret) }}
{{- fail "auth.configKey needs auth.existingSecret" }}
{{- else if not (or .passwordKey .configKey) }}
{{- fail "the nodes need a password: set auth.passwordKey or auth.configKey" }}
{{- else if eq .passwordKey .clusterSecretKey }}
{{- fail "auth.passwordKey and auth.clusterSecretKey must differ" }}
{{- else if and .secondaryClusterSecretKey (has .secondaryClusterSecretKey (list .passwordKey .clusterSecretKey)) }}
{{- fail "auth.secondaryClusterSecretKey must differ from the other keys" }}
{{- end }}
{{- end }}

{{- with .Values }}
{{- if and .tls.authClients (not .tls.existingSecret) }}
{{- fail "tls.authClients needs tls.existingSecret" }}
{{- else if and .zones.enabled (hasKey .options "zone") }}
{{- fail "set either zones.enabled or options.zone, not both" }}
{{- else if and .backup.enabled .backup.destination (not (or .backup.existingSecret .backup.env.AWS_ACCESS_KEY_ID .backup.serviceAccountName (include "kindred.serviceAccountName" $))) }}
{{- fail "the backup needs credentials: set backup.existingSecret, or a service account" }}
{{- else if and (.serviceAccount).annotations (not (.serviceAccount).create) }}
{{- fail "serviceAccount.annotations needs serviceAccount.create" }}
{{- end }}
{{- end }}

{{- range list "advertise-host" "bind" "cluster-port" "cluster-secret-file" "cluster-secret-secondary-file" "config" "daemonize" "dir" "http-enabled" "http-port" "join" "peer-port" "port" "requirepass" "tls-cluster-port" "tls-port" }}
{{- if hasKey $.Values.options . }}
{{- fail (printf "options.%s is set by the chart" .) }}
{{- end }}
{{- end }}
