---
# Three nodes of Raft with mutual TLS, for Kubernetes 1.31 or later. ../README.md has the commands.
apiVersion: v1
kind: Service
metadata:
  name: synod
spec:
  clusterIP: None
  # Nodes have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: synod}
  ports:
    - {name: grpc, port: 7001}
    - {name: metrics, port: 7101}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: synod
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: synod}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: synod
spec:
  serviceName: synod
  replicas: 3
  # The pod synod-1 is the node n1.
  ordinals: {start: 1}
  # One node alone is never ready, so the pods must not wait for each other to start.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: synod}
  template:
    metadata:
      labels: {app: synod}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: synod}
      containers:
        - name: synod
          image: synod
          imagePullPolicy: IfNotPresent
          args: [node, raft, --id=$(NODE)]
          env:
            - name: NODE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            # ../README.md says how to replace a volume with this.
            - name: SYNOD_REPLACED_DISK
              valueFrom:
                configMapKeyRef: {name: synod-replaced-disk, key: disk, optional: true}
          ports:
            - {name: grpc, containerPort: 7001}
            - {name: metrics, containerPort: 7101}
          # The probes use HTTP, because those for gRPC have no certificate.
          # The pages are closed while a node reads its log, or waits for the other first members.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            failureThreshold: 900
          # Liveness needs no leader, so no pod is killed in an election.
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          # A rolling update goes on only when the restarted node has a leader and has caught up.
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true}
          volumeMounts:
            # A mount with `subPath` would never get the changes of its ConfigMap.
            - {name: config, mountPath: /etc/synod, readOnly: true}
            - {name: certs, mountPath: /etc/synod/certs, subPathExpr: n$(NODE), readOnly: true}
            - {name: data, mountPath: /data}
      volumes:
        - name: config
          configMap: {name: synod}
        - name: certs
          secret:
            secretName: synod
            defaultMode: 288
            # A pod mounts only the folder of its node, whose certificate also serves `kubectl exec`.
            items:
              - {key: ca.pem, path: n1/ca.pem}
              - {key: n1.pem, path: n1/n1.pem}
              - {key: n1.key, path: n1/n1.key}
              - {key: n1.pem, path: n1/client.pem}
              - {key: n1.key, path: n1/client.key}
              - {key: ca.pem, path: n2/ca.pem}
              - {key: n2.pem, path: n2/n2.pem}
              - {key: n2.key, path: n2/n2.key}
              - {key: n2.pem, path: n2/client.pem}
              - {key: n2.key, path: n2/client.key}
              - {key: ca.pem, path: n3/ca.pem}
              - {key: n3.pem, path: n3/n3.pem}
              - {key: n3.key, path: n3/n3.key}
              - {key: n3.pem, path: n3/client.pem}
              - {key: n3.key, path: n3/client.key}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
