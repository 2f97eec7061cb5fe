# A cluster of three nodes. docs/containers.md says how to build the image and create the secret.
apiVersion: v1
kind: Service
metadata:
  name: kindred
  labels: {app: kindred}
spec:
  clusterIP: None
  # The pods find each other by name before they are ready. And while one pod is down no pod is
  # ready, though the others serve clients.
  publishNotReadyAddresses: true
  selector: {app: kindred}
  ports:
    - {name: redis, port: 6379}
    - {name: cluster, port: 6479}
    - {name: peer, port: 6579}
    - {name: http, port: 6679}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kindred
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: kindred}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kindred
spec:
  serviceName: kindred
  replicas: 3
  # No pod is ready before a majority of them has founded the cluster.
  podManagementPolicy: Parallel
  # RollingUpdate ignores the disruption budget, and with Parallel it stops a pod while another is
  # down. roll.sh restarts the pods instead. The null clears the default of an existing set.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  selector:
    matchLabels: {app: kindred}
  template:
    metadata:
      labels: {app: kindred}
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: kindred}
      containers:
        - name: kindred
          image: kindred:0.2.0
          command: [kindred, server]
          args:
            - --config=/run/secrets/kindred/kindred.toml
            - --cluster-secret-file=/run/secrets/kindred/cluster-secret
            # A subdirectory, because the root of a volume may hold lost+found.
            - --dir=/var/lib/kindred/data
            - --port=6379
            # 127.0.0.1 is for `kubectl exec` and `kubectl port-forward`.
            - --bind=$(POD_IP) 127.0.0.1
            # By this name, a pod that has lost its volume takes its own place again.
            - --advertise-host=$(POD_NAME).kindred.$(POD_NAMESPACE).svc
            # Further pods join through these three.
            - --join=kindred-0.kindred,kindred-1.kindred,kindred-2.kindred
            - --http-hosts=kindred *.kindred *.svc *.svc.cluster.local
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
            # Imports buffer their input there, and the root is read-only.
            - {name: TMPDIR, value: /tmp}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: cluster, containerPort: 6479}
            - {name: peer, containerPort: 6579}
            - {name: http, containerPort: 6679}
          # Opening the store may take minutes after a crash.
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 1
          # The caches are sized by the memory limit.
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kindred}
            - {name: secret, mountPath: /run/secrets/kindred, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: secret
          secret: {secretName: kindred}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
