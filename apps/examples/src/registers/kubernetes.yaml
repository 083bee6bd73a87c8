# Gives each replica its DNS name.
apiVersion: v1
kind: Service
metadata: { name: registers }
spec:
  clusterIP: None
  publishNotReadyAddresses: true # replicas find each other before they are ready
  selector: { app: registers }
  ports: [{ name: raft, port: 7001 }]
---
# Sends clients to the replicas that are ready.
apiVersion: v1
kind: Service
metadata: { name: registers-http }
spec:
  selector: { app: registers }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: registers }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: registers } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: registers }
spec:
  serviceName: registers
  replicas: 3 # never fewer than the founders
  podManagementPolicy: Parallel # no founder is ready until all of them run
  selector: { matchLabels: { app: registers } }
  template:
    metadata:
      labels: { app: registers }
      annotations: { prometheus.io/scrape: 'true', prometheus.io/port: '8080' }
    spec:
      terminationGracePeriodSeconds: 75 # 35 for preStop, 10 for requests, 10 for locks and 15 to leave the group
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: registers } }
      containers:
        - name: registers
          image: registry.example/registers
          command: [node, main.ts] # without a shell or npm, which may not pass on SIGTERM
          # Kubernetes takes a moment to stop sending new connections to a pod that it deletes. The sleep also outlasts the
          # cluster's DNS cache of 30 seconds, so each new pod of a rolling update finds the one before it.
          lifecycle: { preStop: { sleep: { seconds: 35 } } }
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: RAFT_ADDRESS # with the final dot, no lookup leaves the cluster
              value: registers-{n}.registers.$(NAMESPACE).svc.cluster.local.:7001
            - name: RAFT_SECRET
              valueFrom: { secretKeyRef: { name: registers, key: secret } }
            - name: RAFT_FOUNDING
              valueFrom: { configMapKeyRef: { name: registers, key: founding, optional: true } }
          ports: [{ name: raft, containerPort: 7001 }, { name: http, containerPort: 8080 }]
          startupProbe: { httpGet: { path: /live, port: http }, periodSeconds: 2, failureThreshold: 150 }
          livenessProbe: { httpGet: { path: /live, port: http }, timeoutSeconds: 5 }
          readinessProbe: { httpGet: { path: /ready, port: http }, periodSeconds: 2 }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
