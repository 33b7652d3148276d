scenario: a Deployment, Service and Ingress created by Rancher are promoted
source: https://github.com/argoproj/argo-rollouts/issues/1070
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, annotations: { field.cattle.io/publicEndpoints: "[]" }, labels: { workload.user.cattle.io/workloadselector: apps.deployment-shop-web } }
spec:
  replicas: 2
  selector: { matchLabels: { workload.user.cattle.io/workloadselector: apps.deployment-shop-web } }
  template:
    metadata: { labels: { workload.user.cattle.io/workloadselector: apps.deployment-shop-web } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web, annotations: { field.cattle.io/targetWorkloadIds: '["deployment:shop:web"]' } }
spec: { selector: { workload.user.cattle.io/workloadselector: apps.deployment-shop-web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { field.cattle.io/publicEndpoints: '[{"addresses":["10.0.0.5"],"port":80,"protocol":"HTTP","serviceName":"shop:web","ingressName":"shop:web","hostname":"web.example.com","path":"/","allNodes":false}]' } }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
