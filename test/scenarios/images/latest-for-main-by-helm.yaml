scenario: "`latest` is resolved to a digest, and the release ends as unchanged if the tag has not moved"
source: AET-DevOps25/team-1, .github/workflows/deploy-k8s.yml
with:
  image: ghcr.io/acme/team-1-frontend:latest
  deployment: hr-frontend
  namespace: team-1-production
  context: course
  kubeconfig: ''
env:
  HOME: '{{workspace}}/home'
  KUBECONFIG: ''
files:
  home/.kube/config: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: c
      cluster: {server: '{{server}}'}
    users:
    - name: u
      user: {token: '{{token}}'}
    contexts:
    - name: local
      context: {cluster: c, user: u}
    - name: course
      context: {cluster: c, user: u}
    current-context: local
ends: unchanged already-running
shows: [latest, 'sha256:']
hides: [image-mutable-tag]
---
apiVersion: v1
kind: Namespace
metadata: {name: team-1-production}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hr-frontend
  labels: {app: hr-frontend, app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
  namespace: team-1-production
spec:
  replicas: 2
  selector:
    matchLabels: {app: hr-frontend}
  template:
    metadata:
      labels: {app: hr-frontend}
    spec:
      containers:
      - name: frontend
        image: ghcr.io/acme/team-1-frontend:latest
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: hr-frontend
  labels: {app: hr-frontend}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
  namespace: team-1-production
spec:
  selector: {app: hr-frontend}
  ports:
  - {port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: hr-frontend
  annotations: {cert-manager.io/cluster-issuer: live, meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
  labels: {app.kubernetes.io/managed-by: Helm}
  namespace: team-1-production
spec:
  ingressClassName: nginx
  tls:
  - hosts: [shop.example]
    secretName: hr-frontend-tls
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: hr-frontend
            port: {number: 80}
