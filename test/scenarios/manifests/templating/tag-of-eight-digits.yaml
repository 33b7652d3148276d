scenario: an envsubst manifest with an old Ingress API version is promoted with an all-digit commit tag
source: aybaze/aybot, .github/workflows/build.yml
with:
  image: ghcr.io/acme/web:04417290
  manifest: kubernetes/web.yaml
  route: nginx/web
files:
  kubernetes/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 1
      selector:
        matchLabels: {app: web}
      template:
        metadata:
          labels: {app: web}
        spec:
          containers:
          - name: web
            image: ghcr.io/acme/web:$TAG
            env:
            - name: TOKEN
              valueFrom:
                secretKeyRef: {name: web, key: key}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: web}
    spec:
      selector: {app: web}
      ports:
      - {port: 4300, targetPort: 4300}
    ---
    apiVersion: extensions/v1beta1
    kind: Ingress
    metadata: {name: web}
    spec:
      rules:
      - host: shop.example
        http:
          paths:
          - path: /
            backend: {serviceName: web, servicePort: 4300}
ends: promoted completed
rules: [manifest-uncompared-objects, nginx-unknown-class, router-end-of-life]
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 1
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:9c1d4f2a
        env:
        - name: TOKEN
          valueFrom:
            secretKeyRef: {name: web, key: key}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {port: 4300, targetPort: 4300}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {kubernetes.io/tls-acme: 'true'}
spec:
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
            port: {number: 4300}
