scenario: Trino workers rendered with empty lists and keys are promoted by replicas, and the report names their coordinator
source: https://github.com/trinodb/charts/blob/HEAD/charts/trino/templates/deployment-worker.yaml
with:
  manifest: trino.yaml
  deployment: trino-worker
  route: replicas
  weights: 25, 50
files:
  trino.yaml: |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: trino-worker}
    data: {config: x}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: trino-worker}
    spec:
      selector: {app.kubernetes.io/name: trino, app.kubernetes.io/instance: trino, app.kubernetes.io/component: worker}
      ports:
      - {name: http, port: 8080, targetPort: http}
      clusterIP: None
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: trino-coordinator}
    spec:
      replicas: 1
      selector:
        matchLabels: {app.kubernetes.io/name: trino, app.kubernetes.io/instance: trino, app.kubernetes.io/component: coordinator}
      template:
        metadata:
          labels: {app.kubernetes.io/name: trino, app.kubernetes.io/instance: trino, app.kubernetes.io/component: coordinator}
        spec:
          containers:
          - name: trino-coordinator
            image: registry.example/trino:476
            ports:
            - {name: http, containerPort: 8080}
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: trino-worker
      annotations: {}
    spec:
      replicas: 2
      progressDeadlineSeconds: 600
      strategy: {}
      selector:
        matchLabels: {app.kubernetes.io/name: trino, app.kubernetes.io/instance: trino, app.kubernetes.io/component: worker}
      template:
        metadata:
          labels: {app.kubernetes.io/name: trino, app.kubernetes.io/instance: trino, app.kubernetes.io/component: worker, trino.io/network-policy-protection: disabled}
          annotations: {checksum/worker-config: ab476}
        spec:
          containers:
          - name: trino-worker
            image: registry.example/trino:476
            ports:
            - {name: http, containerPort: 8080}
            env: []
            envFrom: []
            resources: {}
            readinessProbe:
              exec:
                command: [/bin/health-check]
              initialDelaySeconds: 10
            volumeMounts:
            - {name: config, mountPath: /etc/trino}
            lifecycle: null
          terminationGracePeriodSeconds: 30
          volumes:
          - name: config
            configMap: {name: trino-worker}
ends: promoted completed
rules: [helm-managed, manifest-unreleased-objects]
shows: [trino-coordinator]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: trino-worker}
data: {config: x}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: trino-worker
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: trino, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  progressDeadlineSeconds: 600
  strategy: {}
  selector:
    matchLabels: {app.kubernetes.io/name: trino, app.kubernetes.io/instance: trino, app.kubernetes.io/component: worker}
  template:
    metadata:
      labels: {app.kubernetes.io/name: trino, app.kubernetes.io/instance: trino, app.kubernetes.io/component: worker, trino.io/network-policy-protection: disabled}
      annotations: {checksum/worker-config: ab475}
    spec:
      containers:
      - name: trino-worker
        image: registry.example/trino:475
        ports:
        - {name: http, containerPort: 8080}
        env: []
        envFrom: []
        resources: {}
        readinessProbe:
          exec:
            command: [/bin/health-check]
          initialDelaySeconds: 10
        volumeMounts:
        - {name: config, mountPath: /etc/trino}
      terminationGracePeriodSeconds: 30
      volumes:
      - name: config
        configMap: {name: trino-worker}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: trino-coordinator}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: trino, app.kubernetes.io/instance: trino, app.kubernetes.io/component: coordinator}
  template:
    metadata:
      labels: {app.kubernetes.io/name: trino, app.kubernetes.io/instance: trino, app.kubernetes.io/component: coordinator}
    spec:
      containers:
      - name: trino-coordinator
        image: registry.example/trino:475
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: trino-worker}
spec:
  selector: {app.kubernetes.io/name: trino, app.kubernetes.io/instance: trino, app.kubernetes.io/component: worker}
  ports:
  - {name: http, port: 8080, targetPort: http}
  clusterIP: None
---
apiVersion: v1
kind: Service
metadata: {name: trino}
spec:
  selector: {app.kubernetes.io/name: trino, app.kubernetes.io/instance: trino, app.kubernetes.io/component: coordinator}
  ports:
  - {name: http, port: 8080, targetPort: http}
