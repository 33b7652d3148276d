scenario: a WebSocket server built by Kustomize is promoted, and the report explains its session affinity
source: BananoCoin/boompow, .github/workflows/ci.yml
with:
  manifest: ./kubernetes/built.yaml
files:
  kubernetes/built.yaml: |
    apiVersion: v1
    kind: Service
    metadata: {name: web, namespace: shop}
    spec:
      selector: {app: web}
      ports:
      - {port: 8080, targetPort: 8080}
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: shop}
    spec:
      replicas: 1
      selector:
        matchLabels: {app: web}
      template:
        metadata:
          labels: {app: web}
        spec:
          containers:
          - name: web
            image: acme/web:main-17420598114
            ports:
            - {containerPort: 8080}
            command: [/bin/sh, -c]
            args: [serve]
    ---
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata:
      name: web
      annotations:
        kubernetes.io/ingress.class: nginx
        cert-manager.io/cluster-issuer: live
        nginx.ingress.kubernetes.io/affinity: cookie
        nginx.ingress.kubernetes.io/upstream-hash-by: $remote_addr
        nginx.ingress.kubernetes.io/session-cookie-name: socket
        nginx.ingress.kubernetes.io/websocket-services: web
        nginx.ingress.kubernetes.io/add-base-url: 'true'
        nginx.ingress.kubernetes.io/configuration-snippet: |
          real_ip_header CF-Connecting-IP;
      namespace: shop
    spec:
      tls:
      - hosts: [shop.example]
        secretName: web-tls
      rules:
      - host: shop.example
        http:
          paths:
          - path: /graphql
            pathType: Prefix
            backend:
              service:
                name: web
                port: {number: 8080}
          - path: /ws
            pathType: Prefix
            backend:
              service:
                name: web
                port: {number: 8080}
ends: promoted completed
rules: [route-version-affinity, router-end-of-life]
shows: [affinity]
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: shop}
spec:
  selector: {app: web}
  ports:
  - {port: 8080, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: acme/web:main-17420011873
        ports:
        - {containerPort: 8080}
        command: [/bin/sh, -c]
        args: [serve]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    kubernetes.io/ingress.class: nginx
    cert-manager.io/cluster-issuer: live
    nginx.ingress.kubernetes.io/affinity: cookie
    nginx.ingress.kubernetes.io/upstream-hash-by: $remote_addr
    nginx.ingress.kubernetes.io/session-cookie-name: socket
    nginx.ingress.kubernetes.io/websocket-services: web
    nginx.ingress.kubernetes.io/add-base-url: 'true'
    nginx.ingress.kubernetes.io/configuration-snippet: |
      real_ip_header CF-Connecting-IP;
  namespace: shop
spec:
  tls:
  - hosts: [shop.example]
    secretName: web-tls
  rules:
  - host: shop.example
    http:
      paths:
      - path: /graphql
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 8080}
      - path: /ws
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 8080}
