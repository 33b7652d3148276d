scenario: a Mapping that stands in an annotation of the Service is no object, and is refused with that annotation
source: https://github.com/emissary-ingress/emissary/issues/719
with:
  image: registry.example/web:2
  deployment: web
  route: mapping/web
ends: rejected route-not-found
shows:
- getambassador.io/config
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
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations:
    getambassador.io/config: |
      ---
      apiVersion: getambassador.io/v3alpha1
      kind: Mapping
      name: web
      hostname: "*"
      prefix: /shop/
      service: web
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: {name: docs}
spec: {hostname: '*', prefix: /docs/, service: docs.example}
