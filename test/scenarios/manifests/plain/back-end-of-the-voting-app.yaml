scenario: a backend is promoted from a file that also has its frontend, a numeric CPU limit and an HPA of a removed API
source: Azure-Samples/azure-voting-app-redis, azure-vote-all-in-one-redis.yaml
base: [auto-metrics]
with:
  image: registry.example/tally:2
  deployment: tally
  namespace: shop
  route: replicas
  manifest: k8s/app.yaml
users: service/tally
ends: promoted completed
rules: [autoscaler-frozen, manifest-unreleased-objects, preset-auto-selected]
files:
  k8s/app.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: tally
    spec:
      replicas: 1
      selector:
        matchLabels:
          app: tally
      template:
        metadata:
          labels:
            app: tally
        spec:
          containers:
          - name: tally
            image: registry.example/tally:latest
            ports:
            - containerPort: 8080
            resources:
              requests:
                cpu: 250m
              limits:
                cpu: 1
    ---
    apiVersion: v1
    kind: Service
    metadata:
      name: tally
    spec:
      selector:
        app: tally
      ports:
      - port: 80
        targetPort: 8080
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 1
      minReadySeconds: 5
      strategy:
        rollingUpdate:
          maxSurge: 1
          maxUnavailable: 1
      selector:
        matchLabels:
          app: web
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
          - name: web
            image: registry.example/web:latest
            ports:
            - containerPort: 8080
    ---
    apiVersion: v1
    kind: Service
    metadata:
      name: web
    spec:
      selector:
        app: web
      ports:
      - port: 80
        targetPort: 8080
      type: LoadBalancer
    ---
    apiVersion: autoscaling/v2beta2
    kind: HorizontalPodAutoscaler
    metadata:
      name: tally
    spec:
      scaleTargetRef:
        apiVersion: apps/v1
        kind: Deployment
        name: tally
      minReplicas: 1
      maxReplicas: 8
      metrics:
      - type: Resource
        resource:
          name: cpu
          target:
            type: Utilization
            averageUtilization: 60
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: tally}
spec:
  replicas: 1
  selector:
    matchLabels: {app: tally}
  template:
    metadata:
      labels: {app: tally}
    spec:
      containers:
      - name: tally
        image: registry.example/tally:1
        ports:
        - {containerPort: 8080}
        resources:
          requests: {cpu: 250m}
          limits: {cpu: '1'}
---
apiVersion: v1
kind: Service
metadata: {name: tally}
spec:
  selector: {app: tally}
  ports:
  - {port: 80, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 1
  minReadySeconds: 5
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 1}
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {port: 80, targetPort: 8080}
  type: LoadBalancer
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: tally}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: tally}
  minReplicas: 1
  maxReplicas: 8
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 60}
