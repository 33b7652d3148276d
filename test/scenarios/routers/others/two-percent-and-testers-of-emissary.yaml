scenario: a release through an Emissary Mapping with a 2% weight and a `preview` header set to `true` is promoted
source: https://github.com/emissary-ingress/emissary/issues/1227
base: [deployment-own-registry, service-numeric-target]
with:
  route: mapping/web
  weights: 2, 20
  preview: header x-next-version=true
ends: promoted completed
shows:
- x-next-version
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: {name: web}
spec: {hostname: '*', prefix: /, service: web}
