scenario: an Emissary Mapping that names the Service as `web.shop:80` is a route to the Service `web`
source: https://github.com/argoproj/argo-rollouts/issues/1417
base: [deployment-own-registry, service-numeric-target]
with:
  route: mapping/web
  service: web
ends: promoted completed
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
spec: {hostname: api.example, prefix: /orders/, resolver: endpoint, service: 'web.shop:80'}
