scenario: a dashboard is promoted from a file with two Deployments, an empty Secret and an empty ConfigMap
source: kubernetes/dashboard, aio/deploy/recommended.yaml
with:
  manifest: recommended.yaml
  deployment: dashboard
files:
  recommended.yaml: |
    apiVersion: v1
    kind: Namespace
    metadata: { name: shop }
    ---
    apiVersion: v1
    kind: ServiceAccount
    metadata: { name: dashboard }
    ---
    apiVersion: v1
    kind: Secret
    metadata: { name: dashboard-certs }
    ---
    apiVersion: v1
    kind: ConfigMap
    metadata: { name: dashboard-settings }
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: dashboard }
    spec: { selector: { k8s-app: dashboard }, ports: [{ port: 443, targetPort: 8443 }] }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: dashboard }
    spec:
      replicas: 1
      selector: { matchLabels: { k8s-app: dashboard } }
      template:
        metadata: { labels: { k8s-app: dashboard } }
        spec:
          serviceAccountName: dashboard
          volumes: [{ name: certs, secret: { secretName: dashboard-certs } }]
          containers: [{ name: dashboard, image: kubernetesui/dashboard:v2.0.5, ports: [{ containerPort: 8443 }] }]
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: scraper }
    spec: { selector: { k8s-app: scraper }, ports: [{ port: 8000, targetPort: 8000 }] }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: scraper }
    spec:
      replicas: 1
      selector: { matchLabels: { k8s-app: scraper } }
      template:
        metadata: { labels: { k8s-app: scraper } }
        spec:
          serviceAccountName: dashboard
          containers: [{ name: scraper, image: kubernetesui/metrics-scraper:v1.0.6, ports: [{ containerPort: 8000 }] }]
users: ingress/dashboard
ends: promoted completed
rules: [manifest-uncompared-objects, router-end-of-life]
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: dashboard }
---
apiVersion: v1
kind: Secret
metadata: { name: dashboard-certs }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: dashboard-settings }
---
apiVersion: v1
kind: Service
metadata: { name: dashboard }
spec: { selector: { k8s-app: dashboard }, ports: [{ port: 443, targetPort: 8443 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: dashboard }
spec:
  replicas: 1
  selector: { matchLabels: { k8s-app: dashboard } }
  template:
    metadata: { labels: { k8s-app: dashboard } }
    spec:
      serviceAccountName: dashboard
      volumes: [{ name: certs, secret: { secretName: dashboard-certs } }]
      containers: [{ name: dashboard, image: kubernetesui/dashboard:v2.0.4, ports: [{ containerPort: 8443 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: scraper }
spec: { selector: { k8s-app: scraper }, ports: [{ port: 8000, targetPort: 8000 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: scraper }
spec:
  replicas: 1
  selector: { matchLabels: { k8s-app: scraper } }
  template:
    metadata: { labels: { k8s-app: scraper } }
    spec:
      serviceAccountName: dashboard
      containers: [{ name: scraper, image: kubernetesui/metrics-scraper:v1.0.6, ports: [{ containerPort: 8000 }] }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: dashboard, annotations: { nginx.ingress.kubernetes.io/backend-protocol: HTTPS } }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths: [{ path: /, pathType: Prefix, backend: { service: { name: dashboard, port: { number: 443 } } } }]
