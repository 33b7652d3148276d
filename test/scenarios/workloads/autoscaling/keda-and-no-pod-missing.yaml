scenario: "twelve pods scaled by KEDA, with `maxUnavailable: 0`, are promoted"
source: https://github.com/kedacore/keda/issues/2720
base: [deployment, service, ingress]
users: ingress/web
ends: promoted completed
rules: [autoscaler-frozen, router-end-of-life]
shows: ['ScaledObject']
---
kind: Deployment
spec:
  replicas: 12
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 10%, maxUnavailable: 0 } }
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicaCount: 1
  maxReplicaCount: 20
  triggers: [{ type: cpu, metricType: Utilization, metadata: { value: "50" } }]
