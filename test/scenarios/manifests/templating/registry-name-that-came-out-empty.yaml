scenario: an image whose variable before `.azurecr.io` is empty is refused
source: https://github.com/Azure/k8s-deploy/issues/245
with:
  image: |
    .azurecr.io/web:41
  deployment: web
  manifest: |
    k8s/deployment.yaml
  metrics: |
    - preset: auto
files:
  k8s/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app: web
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
          - name: web
            image: acme.azurecr.io/web
            ports:
            - name: http
              containerPort: 8080
users: httproute/web
ends: rejected invalid-config
shows:
- .azurecr.io/web:41
- is not an image
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: acme.azurecr.io/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 80}
