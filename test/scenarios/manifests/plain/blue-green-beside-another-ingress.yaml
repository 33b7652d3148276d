scenario: a blue-green release is promoted without mentioning a second Ingress that routes to another Service
source: https://github.com/Azure/k8s-deploy/issues/63
base: [deployment, service-numeric-target, ingress]
with:
  deployment: ""
  manifest: app.yaml
  image: acme.azurecr.io/web:2
  strategy: blue-green
  weights: ''
  keep-stable: 1m
files:
  app.yaml: |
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
            image: acme.azurecr.io/web
            ports:
            - {containerPort: 8080}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: web}
    spec:
      selector: {app: web}
      ports:
      - {name: http, port: 80, targetPort: 8080}
    ---
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: web}
    spec:
      ingressClassName: nginx
      rules:
      - host: app.example.com
        http:
          paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: web
                port: {number: 80}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: docs}
    spec:
      selector: {app: docs}
      ports:
      - {name: http, port: 80, targetPort: 8080}
    ---
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: docs}
    spec:
      ingressClassName: nginx
      rules:
      - host: docs.example.com
        http:
          paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: docs
                port: {number: 80}
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
hides: [nginx/docs]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
      - name: web
        image: acme.azurecr.io/web:1
        ports:
        - {containerPort: 8080}
---
kind: Ingress
spec:
  rules:
  - host: app.example.com
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
---
apiVersion: v1
kind: Service
metadata: {name: docs}
spec:
  selector: {app: docs}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: docs}
spec:
  ingressClassName: nginx
  rules:
  - host: docs.example.com
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: docs
            port: {number: 80}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: docs}
spec:
  replicas: 2
  selector:
    matchLabels: {app: docs}
  template:
    metadata:
      labels: {app: docs}
    spec:
      containers:
      - name: docs
        image: acme.azurecr.io/docs:1
        ports:
        - {containerPort: 8080}
