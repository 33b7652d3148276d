scenario: a file whose app is a StatefulSet and whose only Deployment is the database does not give the database the image
  of the app
source: https://github.com/keycloak/keycloak-quickstarts/blob/HEAD/kubernetes/keycloak.yaml
with:
  manifest: keycloak.yaml
  image: registry.example/keycloak:26.3.0
  route: replicas
files:
  keycloak.yaml: |
    apiVersion: v1
    kind: Service
    metadata: {name: keycloak}
    spec:
      selector: {app: keycloak}
      ports:
      - {name: http, port: 8080, targetPort: http}
    ---
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: keycloak}
    spec:
      replicas: 2
      serviceName: keycloak-discovery
      selector:
        matchLabels: {app: keycloak}
      template:
        metadata:
          labels: {app: keycloak}
        spec:
          containers:
          - name: keycloak
            image: registry.example/keycloak:26.2.5
            ports:
            - {name: http, containerPort: 8080}
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: postgres}
    spec:
      replicas: 1
      selector:
        matchLabels: {app: postgres}
      template:
        metadata:
          labels: {app: postgres}
        spec:
          containers:
          - name: postgres
            image: registry.example/postgres:17
            ports:
            - {containerPort: 5432}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: postgres}
    spec:
      selector: {app: postgres}
      ports:
      - {name: http, port: 5432, targetPort: 5432}
ends: rejected invalid-config
shows:
- StatefulSet
---
apiVersion: v1
kind: Service
metadata: {name: keycloak}
spec:
  selector: {app: keycloak}
  ports:
  - {name: http, port: 8080, targetPort: http}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: keycloak}
spec:
  replicas: 2
  serviceName: keycloak-discovery
  selector:
    matchLabels: {app: keycloak}
  template:
    metadata:
      labels: {app: keycloak}
    spec:
      containers:
      - name: keycloak
        image: registry.example/keycloak:26.2.5
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: postgres}
spec:
  replicas: 1
  selector:
    matchLabels: {app: postgres}
  template:
    metadata:
      labels: {app: postgres}
    spec:
      containers:
      - name: postgres
        image: registry.example/postgres:17
        ports:
        - {containerPort: 5432}
---
apiVersion: v1
kind: Service
metadata: {name: postgres}
spec:
  selector: {app: postgres}
  ports:
  - {name: http, port: 5432, targetPort: 5432}
