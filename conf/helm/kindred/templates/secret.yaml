{{- if not .Values.auth.existingSecret }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "kindred.secretName" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "kindred.secretName" . | quote }}
  labels: {{- include "kindred.labels" . | nindent 4 }}
  annotations:
    # It outlives the release, as the volumes do.
    helm.sh/resource-policy: keep
data:
  {{- with .Values.auth }}
  {{ quote .passwordKey }}: {{ coalesce (.password | default "" | b64enc) (get $old .passwordKey) (randAlphaNum 32 | b64enc) | quote }}
  {{- /* A retired key stays, because pods that are not yet replaced need it to restart. */}}
  {{- range omit $old .passwordKey | keys | concat (list .clusterSecretKey .secondaryClusterSecretKey) | compact | uniq | sortAlpha }}
  {{ quote . }}: {{ get $old . | default (randAlphaNum 48 | b64enc) | quote }}
  {{- end }}
  {{- end }}
{{- end }}
