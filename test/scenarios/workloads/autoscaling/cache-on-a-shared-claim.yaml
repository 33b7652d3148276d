scenario: an autoscaled model server whose pods share a ReadWriteOnce cache volume is rejected
source: AEndrix03/openai-embeddings-adapter-hf, k8s/base/deployment.yaml
with:
  image: ghcr.io/acme/web:cpu-2
  deployment: web
  route: replicas
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, autoscaler-frozen]
shows: [ReadWriteOnce, PersistentVolumeClaim/cache]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: cache}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 5Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:cpu-latest
        ports:
        - {containerPort: 8000}
      volumes:
      - name: cache
        persistentVolumeClaim: {claimName: cache}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 8000}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 10
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 70}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 1
  selector:
    matchLabels: {app: web}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  selector:
    matchLabels: {app: web}
  endpoints:
  - {port: http}
