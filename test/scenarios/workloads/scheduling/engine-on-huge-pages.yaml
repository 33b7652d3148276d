scenario: "a consumer with huge pages, a dedicated node group and only a metrics port is promoted with `route: replicas`"
source: 2025-demo-01/svc-matching-engine, k8s/base
with:
  image: registry.example/exchange/engine:v0.8.4
  deployment: web
  route: replicas
ends: promoted completed
rules: [autoscaler-frozen]
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: hot}
value: 1000000000
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web, service: web, env: prod, owner: trading}
      annotations: {prometheus.io/scrape: 'true', prometheus.io/port: '9100', prometheus.io/path: /metrics}
    spec:
      containers:
      - name: engine
        image: registry.example/exchange/engine:v0.8.3
        ports:
        - {name: metrics, containerPort: 9100}
        resources:
          requests: {cpu: '4', memory: 4Gi, hugepages-2Mi: 512Mi}
          limits: {cpu: '4', memory: 4Gi, hugepages-2Mi: 512Mi}
        lifecycle:
          preStop:
            exec:
              command: [sleep, '2']
      priorityClassName: hot
      nodeSelector: {eks.amazonaws.com/nodegroup: fast}
      tolerations:
      - {key: workload, operator: Equal, value: fast, effect: NoSchedule}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              labelSelector:
                matchLabels: {app: web}
              topologyKey: kubernetes.io/hostname
      terminationGracePeriodSeconds: 10
      volumes:
      - name: pages
        emptyDir: {medium: HugePages}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app: web}
spec:
  selector: {app: web}
  ports:
  - {name: metrics, port: 9100, targetPort: 9100}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 6
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 75}
