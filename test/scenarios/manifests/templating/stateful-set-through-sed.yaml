scenario: a file in which the API is a StatefulSet is refused by that word, and shows no value of it
source: choose-your-own-story/story-api, k8s/install.sh
with:
  deployment: web
  manifest: k8s/rendered.yml
files:
  k8s/rendered.yml: |
    apiVersion: v1
    kind: Service
    metadata: {name: web}
    spec:
      type: NodePort
      selector: {app: web}
      ports:
      - {name: http, port: 80, targetPort: 3000}
    ---
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: web}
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
            image: ghcr.io/acme/web:2
            ports:
            - {containerPort: 80}
            env:
            - {name: SECRET, value: made-up-9921}
      serviceName: web
    ---
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata:
      name: web
      annotations: {kubernetes.io/ingress.class: nginx, cert-manager.io/cluster-issuer: live}
    spec:
      tls:
      - hosts: [shop.example]
        secretName: web-tls
      rules:
      - host: shop.example
        http:
          paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: web
                port: {number: 80}
ends: rejected invalid-config
shows: [StatefulSet]
hides: [made-up-9921]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  type: NodePort
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: 3000}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {kubernetes.io/ingress.class: nginx, cert-manager.io/cluster-issuer: live}
spec:
  tls:
  - hosts: [shop.example]
    secretName: web-tls
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web}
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
        image: ghcr.io/acme/web:1
        ports:
        - {containerPort: 80}
  serviceName: web
