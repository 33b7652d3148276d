scenario: a backend on a fixed node port, behind a classless Ingress with ingress-nginx annotations, is promoted
source: 1Albert3/N_tiers, k8s/base
with:
  image: todo-backend:4f2a9c1
  deployment: backend
ends: promoted completed
rules: [image-stable-mutable-tag, router-end-of-life]
shows: [NetworkPolicy]
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: backend}
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app: backend, app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app,
      app.kubernetes.io/managed-by: kustomize}
  template:
    metadata:
      labels: {app: backend, app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app,
        app.kubernetes.io/managed-by: kustomize, tier: backend}
      annotations: {prometheus.io/scrape: 'true', prometheus.io/port: '8000', prometheus.io/path: /api/metrics}
    spec:
      containers:
      - name: backend
        image: todo-backend:latest
        ports:
        - {name: http, containerPort: 8000}
        readinessProbe:
          httpGet: {path: /ready, port: 8000}
          initialDelaySeconds: 30
        env:
        - name: TOKEN
          valueFrom:
            secretKeyRef: {name: web, key: key}
---
apiVersion: v1
kind: Service
metadata:
  name: backend-service
  labels: {app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app, app.kubernetes.io/managed-by: kustomize}
spec:
  type: NodePort
  selector: {app: backend, app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app,
    app.kubernetes.io/managed-by: kustomize}
  ports:
  - {port: 8000, targetPort: 8000, nodePort: 30080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: frontend}
spec:
  replicas: 2
  selector:
    matchLabels: {app: frontend, app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app,
      app.kubernetes.io/managed-by: kustomize}
  template:
    metadata:
      labels: {app: frontend, app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app,
        app.kubernetes.io/managed-by: kustomize}
    spec:
      containers:
      - name: frontend
        image: todo-frontend:latest
        ports:
        - {name: http, containerPort: 3000}
---
apiVersion: v1
kind: Service
metadata:
  name: frontend-service
  labels: {app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app, app.kubernetes.io/managed-by: kustomize}
spec:
  type: NodePort
  selector: {app: frontend, app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app,
    app.kubernetes.io/managed-by: kustomize}
  ports:
  - {port: 3000, targetPort: 3000, nodePort: 30000}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db}
spec:
  replicas: 1
  selector:
    matchLabels: {app: db, app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app,
      app.kubernetes.io/managed-by: kustomize}
  template:
    metadata:
      labels: {app: db, app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app,
        app.kubernetes.io/managed-by: kustomize}
    spec:
      containers:
      - name: db
        image: postgres:15
        ports:
        - {containerPort: 5432}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  selector: {app: db, app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app,
    app.kubernetes.io/managed-by: kustomize}
  ports:
  - {port: 5432, targetPort: 5432}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: backend-hpa}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: backend}
  minReplicas: 2
  maxReplicas: 15
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 75}
  - type: Resource
    resource:
      name: memory
      target: {type: Utilization, averageUtilization: 75}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: todo
  annotations: {nginx.ingress.kubernetes.io/rewrite-target: /, cert-manager.io/cluster-issuer: live}
spec:
  tls:
  - hosts: [shop.example, api.shop.example]
    secretName: todo-tls
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: frontend-service
            port: {number: 80}
  - host: api.shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: backend-service
            port: {number: 8000}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: all}
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  ingress:
  - ports:
    - {port: 3000}
    - {port: 8000}
  egress:
  - ports:
    - {port: 5432}
    - {port: 6379}
    - {port: 53}
    - {port: 443}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: db}
spec:
  podSelector:
    matchLabels: {app: db, app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app,
      app.kubernetes.io/managed-by: kustomize}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector:
        matchLabels: {app: backend, app.kubernetes.io/name: todo, app.kubernetes.io/version: 1.0.0, app.kubernetes.io/component: web-app,
          app.kubernetes.io/managed-by: kustomize}
    ports:
    - {port: 5432}
