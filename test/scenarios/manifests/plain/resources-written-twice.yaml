scenario: a container with resources twice, once empty, is told the line
source: spring-petclinic/spring-petclinic-cloud, k8s/api-gateway-deployment.yaml
with:
  manifest: api-gateway.yaml
  image: ghcr.io/acme/api-gateway:2
  route: replicas
files:
  api-gateway.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: api-gateway }
    spec:
      replicas: 1
      strategy: {}
      selector: { matchLabels: { app: api-gateway } }
      template:
        metadata: { labels: { app: api-gateway } }
        spec:
          containers:
            - name: api-gateway
              image: "${REPOSITORY_PREFIX}/api-gateway:latest"
              ports: [{ name: http, containerPort: 8080 }]
              resources: { limits: { memory: 1Gi } }
              readinessProbe: { httpGet: { path: /actuator/health, port: 8080 }, initialDelaySeconds: 15 }
              resources: {}
    status: {}
ends: rejected invalid-config
shows: ["api-gateway.yaml:17", "stands twice"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api-gateway }
spec:
  replicas: 1
  strategy: {}
  selector: { matchLabels: { app: api-gateway } }
  template:
    metadata: { labels: { app: api-gateway } }
    spec:
      containers:
        - name: api-gateway
          image: "ghcr.io/acme/api-gateway:1"
          ports: [{ name: http, containerPort: 8080 }]
          resources: { limits: { memory: 1Gi } }
          readinessProbe: { httpGet: { path: /actuator/health, port: 8080 }, initialDelaySeconds: 15 }
---
apiVersion: v1
kind: Service
metadata: { name: api-gateway }
spec: { selector: { app: api-gateway }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
