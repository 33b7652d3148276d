scenario: an Emissary Mapping that exists only as a Service annotation is rejected, and the error names the annotation
source: https://github.com/emissary-ingress/emissary/issues/719
base: [deployment-own-registry, service-numeric-target]
with:
  route: mapping/web
ends: rejected route-not-found
rules: [route-missing]
shows: [getambassador.io/config]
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
kind: Service
metadata:
  annotations:
    getambassador.io/config: |
      ---
      apiVersion: getambassador.io/v3alpha1
      kind: Mapping
      name: web
      hostname: "*"
      prefix: /shop/
      service: web
---
apiVersion: getambassador.io/v3alpha1
kind: Mapping
metadata: {name: docs}
spec: {hostname: '*', prefix: /docs/, service: docs.example}
