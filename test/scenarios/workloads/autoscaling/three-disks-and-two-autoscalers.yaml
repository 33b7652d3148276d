scenario: an app with three ReadWriteOnce volumes is rejected, and the errors name all three
source: 0Smallcat0/ai_trading, k8s/base
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: nginx/web
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, route-also-split, router-end-of-life, vpa-on-stable]
shows: [PersistentVolumeClaim/web-data, PersistentVolumeClaim/web-logs, PersistentVolumeClaim/web-uploads]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {MODE: live}
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: web-data}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 8Gi}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: web-logs}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 8Gi}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: web-uploads}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 8Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations: {deployment.kubernetes.io/revision: '1'}
spec:
  replicas: 3
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 1}
  selector:
    matchLabels: {app: desk, version: v1.0.0, managed-by: kustomize, component: app}
  template:
    metadata:
      labels: {app: desk, version: v1.0.0, managed-by: kustomize, component: app}
      annotations: {prometheus.io/scrape: 'true', prometheus.io/port: '9091', prometheus.io/path: /metrics}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {name: http-ui, containerPort: 8501}
        - {name: http-api, containerPort: 8000}
        - {name: metrics, containerPort: 9091}
        readinessProbe:
          httpGet: {path: /ready, port: 8501}
          initialDelaySeconds: 30
        envFrom:
        - configMapRef: {name: web}
        - secretRef: {name: web}
        resources:
          requests: {cpu: 500m, memory: 1Gi}
          limits: {cpu: '1', memory: 2Gi}
      serviceAccountName: web
      volumes:
      - name: web-data
        persistentVolumeClaim: {claimName: web-data}
      - name: web-logs
        persistentVolumeClaim: {claimName: web-logs}
      - name: web-uploads
        persistentVolumeClaim: {claimName: web-uploads}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app: desk, version: v1.0.0, managed-by: kustomize, component: app}
  annotations: {prometheus.io/scrape: 'true', prometheus.io/port: '9091', prometheus.io/path: /metrics}
spec:
  selector: {app: desk, version: v1.0.0, managed-by: kustomize, component: app}
  ports:
  - {name: http-ui, port: 8501, targetPort: 8501}
  - {name: http-api, port: 8000, targetPort: 8000}
  - {name: metrics, port: 9091, targetPort: 9091}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db}
spec:
  replicas: 1
  selector:
    matchLabels: {app: desk, version: v1.0.0, managed-by: kustomize, component: database}
  template:
    metadata:
      labels: {app: desk, version: v1.0.0, managed-by: kustomize, component: database}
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
  selector: {app: desk, version: v1.0.0, managed-by: kustomize, component: database}
  ports:
  - {port: 5432, targetPort: 5432}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 3
  maxReplicas: 10
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 75}
  - type: Resource
    resource:
      name: memory
      target: {type: Utilization, averageUtilization: 75}
  - type: Pods
    pods:
      metric: {name: requests_per_second}
      target: {type: AverageValue, averageValue: '100'}
  behavior:
    scaleDown:
      stabilizationWindowSeconds: 300
      selectPolicy: Min
      policies:
      - {type: Percent, value: 10, periodSeconds: 60}
    scaleUp:
      stabilizationWindowSeconds: 0
      policies:
      - {type: Pods, value: 4, periodSeconds: 30}
---
apiVersion: autoscaling.k8s.io/v1
kind: VerticalPodAutoscaler
metadata: {name: web}
spec:
  targetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  updatePolicy: {updateMode: Auto}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {kubernetes.io/ingress.class: nginx, nginx.ingress.kubernetes.io/rewrite-target: /, cert-manager.io/cluster-issuer: live,
    nginx.ingress.kubernetes.io/enable-cors: 'true'}
spec:
  tls:
  - hosts: [shop.example, api.shop.example]
    secretName: web-tls
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 8501}
  - host: api.shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 8000}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-dev
  annotations: {kubernetes.io/ingress.class: nginx, nginx.ingress.kubernetes.io/rewrite-target: /}
spec:
  rules:
  - host: dev.shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 8501}
  - host: api-dev.shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 8000}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  selector:
    matchLabels: {app: desk, version: v1.0.0, managed-by: kustomize, component: app}
  namespaceSelector:
    matchNames: [shop]
  endpoints:
  - {port: metrics}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec:
  podSelector:
    matchLabels: {app: desk, version: v1.0.0, managed-by: kustomize}
  policyTypes: [Ingress, Egress]
  ingress:
  - from:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: ingress-nginx}
    ports:
    - {port: 8501}
    - {port: 8000}
  egress:
  - ports:
    - {port: 53, protocol: UDP}
    - {port: 53, protocol: TCP}
