scenario: a model server with a GPU for each pod, which updates without a surge, is promoted at the last step
source: https://github.com/vllm-project/vllm/issues/8438
with:
  image: ghcr.io/acme/web:2
  deployment: web
  promote-at: last-step
  metrics: |
    - preset: auto
users: httproute/web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      runtimeClassName: nvidia
      tolerations: [{ key: nvidia.com/gpu, operator: Exists, effect: NoSchedule }]
      volumes: [{ name: shm, emptyDir: { medium: Memory, sizeLimit: 2Gi } }]
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
          resources: { limits: { nvidia.com/gpu: 1, memory: 20G } }
          volumeMounts: [{ name: shm, mountPath: /dev/shm }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
