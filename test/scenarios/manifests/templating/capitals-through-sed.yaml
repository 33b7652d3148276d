scenario: a repository name with capitals that sed wrote into the manifest is rejected before any pod is created
source: 3asoftwares/E-Storefront, .github/workflows/deploy-k8s.yml
with:
  deployment: storefront
  manifest: k8s/apps/storefront.yaml
  kubeconfig: ''
env:
  HOME: '{{workspace}}/home'
  KUBECONFIG: ''
files:
  home/.kube/config: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: c
      cluster: {server: '{{server}}'}
    users:
    - name: u
      user: {token: '{{token}}'}
    contexts:
    - name: prod
      context: {cluster: c, user: u}
    current-context: prod
  k8s/apps/storefront.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: storefront}
    spec:
      replicas: 2
      strategy:
        type: RollingUpdate
        rollingUpdate: {maxSurge: 1, maxUnavailable: 1}
      selector:
        matchLabels: {app: storefront}
      template:
        metadata:
          labels: {app: storefront, tier: frontend}
        spec:
          containers:
          - name: storefront
            image: ghcr.io/acme/E-Store/storefront:4f2a9c1d7b3e5a60918273645546372819a0b1c2
            ports:
            - {name: http, containerPort: 3003}
            readinessProbe:
              httpGet: {path: /ready, port: 3003}
              initialDelaySeconds: 5
            resources:
              requests: {cpu: 100m, memory: 256Mi}
              limits: {cpu: 500m, memory: 512Mi}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: storefront}
    spec:
      selector: {app: storefront}
      ports:
      - {name: http, port: 3003, targetPort: 3003}
    ---
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: {name: storefront}
    spec:
      scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: storefront}
      minReplicas: 2
      maxReplicas: 6
      metrics:
      - type: Resource
        resource:
          name: cpu
          target: {type: Utilization, averageUtilization: 75}
ends: rejected invalid-config
rules: [invalid-manifest]
shows: [E-Store]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: storefront}
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 1}
  selector:
    matchLabels: {app: storefront}
  template:
    metadata:
      labels: {app: storefront, tier: frontend}
    spec:
      containers:
      - name: storefront
        image: ghcr.io/acme/e-store/storefront:latest
        ports:
        - {name: http, containerPort: 3003}
        readinessProbe:
          httpGet: {path: /ready, port: 3003}
          initialDelaySeconds: 5
        resources:
          requests: {cpu: 100m, memory: 256Mi}
          limits: {cpu: 500m, memory: 512Mi}
---
apiVersion: v1
kind: Service
metadata: {name: storefront}
spec:
  selector: {app: storefront}
  ports:
  - {name: http, port: 3003, targetPort: 3003}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: storefront}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: storefront}
  minReplicas: 2
  maxReplicas: 6
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 75}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: store
  annotations: {kubernetes.io/ingress.class: nginx, nginx.ingress.kubernetes.io/use-regex: 'true', cert-manager.io/cluster-issuer: live}
spec:
  tls:
  - hosts: [shop.example, www.shop.example]
    secretName: store-tls
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: storefront
            port: {number: 3003}
  - host: www.shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: storefront
            port: {number: 3003}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: store}
spec:
  hard: {requests.cpu: '10', limits.cpu: '20', pods: '50', services: '20', configmaps: '20'}
