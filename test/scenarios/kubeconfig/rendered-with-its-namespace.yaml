scenario: a manifest that starts with its Namespace is promoted through a context named by an EKS ARN
source: albertsuwandhi/cloud-rest-api, .github/workflows/build-deploy-dev.yaml
with:
  namespace: shop
  manifest: k8s_manifest.yaml
  kubeconfig: ''
env:
  HOME: '{{workspace}}/home'
  KUBECONFIG: ''
files:
  home/.kube/config: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: arn:aws:eks:eu-west-1:123456789012:cluster/prod
      cluster: {server: '{{server}}'}
    users:
    - name: arn:aws:eks:eu-west-1:123456789012:cluster/prod
      user: {token: '{{token}}'}
    contexts:
    - name: arn:aws:eks:eu-west-1:123456789012:cluster/prod
      context: {cluster: 'arn:aws:eks:eu-west-1:123456789012:cluster/prod', user: 'arn:aws:eks:eu-west-1:123456789012:cluster/prod'}
    current-context: arn:aws:eks:eu-west-1:123456789012:cluster/prod
  k8s_manifest.yaml: |
    ---
    apiVersion: v1
    kind: Namespace
    metadata: {name: shop}
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: shop}
    spec:
      selector:
        matchLabels: {app: api-server}
      template:
        metadata:
          labels: {app: api-server}
        spec:
          containers:
          - name: myapp
            image: 123456789012.dkr.ecr.eu-west-1.amazonaws.com/web:4f2a9c1
            ports:
            - {name: http, containerPort: 8080}
            resources:
              requests: {cpu: 100m, memory: 128Mi}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: web-svc, namespace: shop}
    spec:
      selector: {app: api-server}
      ports:
      - {port: 8080, targetPort: http}
    ---
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: api-ingress, namespace: shop}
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
                name: web-svc
                port: {number: 8080}
ends: promoted completed
rules: [manifest-uncompared-objects, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app: api-server}
  template:
    metadata:
      labels: {app: api-server}
    spec:
      containers:
      - name: myapp
        image: 123456789012.dkr.ecr.eu-west-1.amazonaws.com/web:9c1d4f2
        ports:
        - {name: http, containerPort: 8080}
        resources:
          requests: {cpu: 100m, memory: 128Mi}
---
apiVersion: v1
kind: Service
metadata: {name: web-svc, namespace: shop}
spec:
  selector: {app: api-server}
  ports:
  - {port: 8080, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: api-ingress, namespace: shop}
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
            name: web-svc
            port: {number: 8080}
