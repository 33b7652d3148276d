scenario: "a Service with a typo in its selector gets a warning, even with `route: replicas`"
source: spring-projects/spring-petclinic, k8s/petclinic.yml
with:
  image: ghcr.io/acme/petclinic:2
  deployment: petclinic
  route: replicas
ends: promoted completed
rules: [service-selects-no-pods]
shows: ["app=petclini"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: petclinic }
spec:
  replicas: 1
  selector: { matchLabels: { app: petclinic } }
  template:
    metadata: { labels: { app: petclinic } }
    spec:
      containers:
        - name: workload
          image: "ghcr.io/acme/petclinic:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: petclinic }
spec: { type: NodePort, selector: { app: petclini }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
