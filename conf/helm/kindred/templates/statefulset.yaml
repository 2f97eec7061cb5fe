{{- $name := include "kindred.fullname" . }}
{{- $tls := .Values.tls.existingSecret }}
{{- $scheme := empty $tls | ternary "HTTP" "HTTPS" }}
{{- $seeds := list }}
{{- range until (min .Values.nodes 3 | int) }}
{{- $seeds = printf "%s-%d.%s" $name . $name | append $seeds }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $name }}
  labels: {{- include "kindred.labels" . | nindent 4 }}
spec:
  serviceName: {{ quote $name }}
  replicas: {{ int .Values.nodes }}
  # No pod is ready before a majority of them has founded the cluster.
  podManagementPolicy: Parallel
  # A rollout ignores the budget, and may delete a pod while another is down. preStop then waits.
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels: {{- include "kindred.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "kindred.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "kindred.podSettings" . | nindent 6 }}
      # The wait of preStop, its last round, and a minute for the server to stop.
      terminationGracePeriodSeconds: {{ add .Values.rollout.stopWaitSeconds 100 }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "kindred.selector" . | nindent 20 }}
        {{- end }}
      {{- if .Values.zones.enabled }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "kindred.selector" . | nindent 14 }}
      {{- end }}
      containers:
        - name: kindred
          {{- include "kindred.containerSettings" . | nindent 10 }}
          args:
            - server
            {{- with .Values.auth.configKey }}
            - --config=/run/secrets/kindred/{{ . }}
            {{- end }}
            - --cluster-secret-file=/run/secrets/kindred/{{ .Values.auth.clusterSecretKey }}
            # A subdirectory, because the root of a volume may hold lost+found.
            - --dir=/var/lib/kindred/data
            {{- if $tls }}
            - --port=0
            - --tls-port=6379
            - --tls-cluster-port=6479
            - --tls-cluster=yes
            - --tls-cert-file=/run/secrets/tls/tls.crt
            - --tls-key-file=/run/secrets/tls/tls.key
            - --tls-ca-cert-file=/run/secrets/tls/ca.crt
            - --tls-auth-clients={{ ternary "yes" "no" .Values.tls.authClients }}
            {{- else }}
            - --port=6379
            {{- end }}
            # 127.0.0.1 is for lifecycle.sh, `kubectl exec` and `kubectl port-forward`.
            - --bind=$(POD_IP) 127.0.0.1
            # By this name, a pod that has lost its volume takes its own place again.
            - --advertise-host=$(POD_NAME).$(HEADLESS_SERVICE)
            # Further pods join through these.
            - --join={{ join "," $seeds }}
            - {{ get .Values.options "http-hosts" | default "" | printf "--http-hosts=%[1]s *.%[1]s %[1]s-client *.svc *.svc.cluster.local %[2]v" $name | trim | include "kindred.literal" }}
            {{- if .Values.zones.enabled }}
            - --zone=$(POD_ZONE)
            {{- end }}
            {{- with include "kindred.optionFlags" . | trim }}
            {{- nindent 12 . }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            {{- if .Values.zones.enabled }}
            - name: POD_ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            {{- end }}
            {{- if .Values.auth.passwordKey }}
            # For the server, and for the tools under `kubectl exec`.
            {{- range list "KINDRED_PASSWORD" "REDISCLI_AUTH" }}
            - name: {{ . }}
              valueFrom:
                secretKeyRef: {{- include "kindred.passwordRef" $ | nindent 18 }}
            {{- end }}
            {{- end }}
            - {name: HEADLESS_SERVICE, value: "{{ $name }}.$(POD_NAMESPACE).svc"}
            - {name: HEALTH_URL, value: "{{ lower $scheme }}://127.0.0.1:6679/health"}
            # Imports buffer their input there, and the root is read-only.
            - {name: TMPDIR, value: /tmp}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: cluster, containerPort: 6479}
            - {name: peer, containerPort: 6579}
            - {name: http, containerPort: 6679}
          # Before it catches up, a node has an hour to open its store and to reach a majority.
          startupProbe:
            exec:
              command: [bash, /opt/kindred/lifecycle.sh, has-started, "{{ int .Values.rollout.catchUpSeconds }}"]
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: {{ div (add .Values.rollout.catchUpSeconds 3600) 2 }}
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
          {{- if ge (int .Values.nodes) 3 }}
          lifecycle:
            preStop:
              exec:
                command: [bash, /opt/kindred/lifecycle.sh, wait-to-stop, "{{ int .Values.rollout.stopWaitSeconds }}"]
          {{- end }}
          # The caches are sized by the memory limit.
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kindred}
            - {name: secret, mountPath: /run/secrets/kindred, readOnly: true}
            - {name: scripts, mountPath: /opt/kindred, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if $tls }}
            - {name: tls, mountPath: /run/secrets/tls, readOnly: true}
            {{- end }}
      volumes:
        - name: secret
          secret: {secretName: {{ include "kindred.secretName" . | quote }}}
        - name: scripts
          configMap: {name: {{ $name }}-scripts}
        - name: tmp
          emptyDir: {}
        {{- if $tls }}
        - name: tls
          secret: {secretName: {{ quote $tls }}}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
