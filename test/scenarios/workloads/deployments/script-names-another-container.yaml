scenario: "`app=image` is rejected when the container is named `api`, and the error shows that name"
source: AgesEmpire/StellarSwipe-Backends, scripts/deploy.sh
base: [deployment, service, ingress]
with:
  image: app=ghcr.io/acme/web:v2.0.0
ends: rejected invalid-config
rules: [image-container-missing, router-end-of-life]
shows: [app, api]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: api
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 8080}
