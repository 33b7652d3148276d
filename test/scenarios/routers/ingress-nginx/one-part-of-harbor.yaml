scenario: one Harbor component is promoted when all components share one Ingress by path
source: helm install, Harbor's chart
with:
  image: goharbor/harbor-portal:v2.14.1
  deployment: harbor-portal
users: ingress/harbor-ingress
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: harbor-portal }
spec:
  replicas: 2
  selector: { matchLabels: { app: harbor, release: harbor, component: portal } }
  template:
    metadata: { labels: { app: harbor, release: harbor, component: portal } }
    spec:
      containers: [{ name: harbor-portal, image: "goharbor/harbor-portal:v2.14.0", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: harbor-core }
spec:
  replicas: 2
  selector: { matchLabels: { app: harbor, release: harbor, component: core } }
  template:
    metadata: { labels: { app: harbor, release: harbor, component: core } }
    spec:
      containers: [{ name: harbor-core, image: "goharbor/harbor-core:v2.14.0", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: harbor-jobservice }
spec:
  replicas: 1
  selector: { matchLabels: { app: harbor, release: harbor, component: jobservice } }
  template:
    metadata: { labels: { app: harbor, release: harbor, component: jobservice } }
    spec:
      containers: [{ name: harbor-jobservice, image: "goharbor/harbor-jobservice:v2.14.0", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: harbor-portal }
spec: { selector: { app: harbor, release: harbor, component: portal }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: harbor-core }
spec: { selector: { app: harbor, release: harbor, component: core }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: harbor-jobservice }
spec: { selector: { app: harbor, release: harbor, component: jobservice }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: harbor-ingress, annotations: { nginx.ingress.kubernetes.io/proxy-body-size: "0", nginx.ingress.kubernetes.io/ssl-redirect: "true" } }
spec: { ingressClassName: nginx, rules: [{ host: harbor.example.com, http: { paths: [{ path: /api/, pathType: Prefix, backend: { service: { name: harbor-core, port: { number: 80 } } } }, { path: /, pathType: Prefix, backend: { service: { name: harbor-portal, port: { number: 80 } } } }] } }] }
