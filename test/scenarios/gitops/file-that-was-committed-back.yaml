scenario: "a manifest for a Deployment managed by Argo CD is rejected, and the error suggests `until: verdict`"
source: AdrianTuci1/dental-chart, .github/workflows/deploy-k8s.yml
with:
  deployment: web
  manifest: k8s/deployment.yaml
files:
  k8s/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 1
      selector:
        matchLabels: {app.kubernetes.io/name: clinic, app.kubernetes.io/component: backend}
      template:
        metadata:
          labels: {app.kubernetes.io/name: clinic, app.kubernetes.io/component: backend}
        spec:
          containers:
          - name: backend
            image: ghcr.io/acme/clinic-backend:4f2a9c1d7b3e5a60918273645546372819a0b1c2
            ports:
            - {name: http, containerPort: 3001}
            readinessProbe:
              httpGet: {path: /ready, port: 3001}
              initialDelaySeconds: 5
            envFrom:
            - configMapRef: {name: web}
            env:
            - name: TOKEN
              valueFrom:
                secretKeyRef: {name: web, key: key}
ends: rejected owned-by-controller
rules: [gitops-owns-stable, router-end-of-life]
shows: ["until: verdict", Argo CD]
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
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations: {argocd.argoproj.io/tracking-id: 'web:apps/Deployment:shop/web'}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: clinic, app.kubernetes.io/component: backend}
  template:
    metadata:
      labels: {app.kubernetes.io/name: clinic, app.kubernetes.io/component: backend}
    spec:
      containers:
      - name: backend
        image: ghcr.io/acme/clinic-backend:1b7e0d2
        ports:
        - {name: http, containerPort: 3001}
        readinessProbe:
          httpGet: {path: /ready, port: 3001}
          initialDelaySeconds: 5
        envFrom:
        - configMapRef: {name: web}
        env:
        - name: TOKEN
          valueFrom:
            secretKeyRef: {name: web, key: key}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: clinic, app.kubernetes.io/component: backend}
  annotations: {argocd.argoproj.io/tracking-id: 'web:/Service:shop/web'}
spec:
  selector: {app.kubernetes.io/name: clinic, app.kubernetes.io/component: backend}
  ports:
  - {name: http, port: 80, targetPort: 3001}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {cert-manager.io/cluster-issuer: live, argocd.argoproj.io/tracking-id: 'web:networking.k8s.io/Ingress:shop/web'}
spec:
  ingressClassName: nginx
  tls:
  - hosts: [shop.example]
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
            port: {number: 80}
