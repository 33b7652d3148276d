scenario: an app whose chart includes an autoscaler, a PodDisruptionBudget, a NetworkPolicy and a monitor is promoted
source: https://github.com/stakater/application/pull/408
with:
  image: ghcr.io/acme/web:2
  deployment: shop-web
users: ingress/shop-web
ends: promoted completed
rules: [helm-managed, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop-web, labels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/managed-by: Helm, helm.sh/chart: application-6.0.0 }, annotations: { meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop, reloader.stakater.com/auto: "true" } }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }
  template:
    metadata: { labels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/managed-by: Helm, helm.sh/chart: application-6.0.0 }, annotations: { checksum/config: 1f3a } }
    spec:
      containers: [{ name: shop-web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: shop-web, labels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }
spec: { selector: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: shop-web }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: shop-web, port: { number: 80 } } } }] } }] }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: shop-web }
spec: { scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: shop-web }, minReplicas: 2, maxReplicas: 6, metrics: [{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 60 } } }] }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: shop-web }
spec: { minAvailable: 1, selector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: shop-web }
spec: { podSelector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }, policyTypes: [Ingress], ingress: [{ from: [{ namespaceSelector: {} }] }] }
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: shop-web, labels: { release: prometheus } }
spec: { selector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }, endpoints: [{ port: http, path: /metrics }] }
