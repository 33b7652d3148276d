scenario: "`command: migrate` converts a k8s-deploy workflow with Ingress blue-green and `version-switch-buffer`"
source: Azure/k8s-deploy, README.md
base: [deployment, service, ingress]
with:
  image: ""
  deployment: ""
  namespace: shop
  command: migrate
  weights: ''
  interval: ''
  drain: ''
ends: accepted translated
files:
  .github/workflows/deploy.yml: |
    'on': push
    jobs:
      deploy:
        runs-on: ubuntu-latest
        steps:
        - uses: Azure/k8s-deploy@v1.3
          with:
            namespace: shop
            images: registry.example/web:${{ github.sha }}
            imagepullsecrets: |
              registry-login
            manifests: |
              k8s/deployment.yaml
              k8s/service.yaml
              k8s/ingress.yaml
            strategy: blue-green
            route-method: ingress
            version-switch-buffer: 10
        - uses: Azure/k8s-deploy@v1.3
          with:
            namespace: shop
            images: registry.example/web:${{ github.sha }}
            imagepullsecrets: |
              registry-login
            manifests: |
              k8s/deployment.yaml
              k8s/service.yaml
              k8s/ingress.yaml
            strategy: blue-green
            route-method: ingress
            action: promote
        - if: failure()
          uses: Azure/k8s-deploy@v1.3
          with:
            namespace: shop
            images: registry.example/web:${{ github.sha }}
            imagepullsecrets: |
              registry-login
            manifests: |
              k8s/deployment.yaml
              k8s/service.yaml
              k8s/ingress.yaml
            strategy: blue-green
            route-method: ingress
            action: reject
  k8s/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 2
      selector:
        matchLabels:
          app: web
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
          - name: web
            image: registry.example/web
            ports:
            - containerPort: 8080
  k8s/service.yaml: |
    apiVersion: v1
    kind: Service
    metadata:
      name: web
    spec:
      selector:
        app: web
      ports:
      - port: 80
        targetPort: 8080
  k8s/ingress.yaml: |
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata:
      name: web
    spec:
      ingressClassName: nginx
      rules:
      - host: shop.example
        http:
          paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: web
                port:
                  number: 80
shows: ["deployment: web", version-switch-buffer]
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
spec:
  ports:
  - {port: 80, targetPort: 8080}
