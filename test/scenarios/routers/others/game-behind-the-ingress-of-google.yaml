scenario: "an Ingress of class `gce` is rejected because it cannot split traffic, and the error suggests `route: replicas`"
source: 26-CloudAI/loa-main, k8s/base
with:
  image: asia-northeast3-docker.pkg.dev/acme/arena/server:4f2a9c1
  deployment: web
ends: rejected route-not-found
rules: [route-none-found]
shows: [arena, gce, "route: replicas"]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {MODE: live}
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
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
        image: asia-northeast3-docker.pkg.dev/acme/arena/server:1b7e0d2
        ports:
        - {containerPort: 8080}
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
          initialDelaySeconds: 10
        envFrom:
        - configMapRef: {name: web}
        - secretRef: {name: web}
      serviceAccountName: web
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations: {cloud.google.com/backend-config: '{"default":"web"}'}
spec:
  selector: {app: web}
  ports:
  - {port: 80, targetPort: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 1
  selector:
    matchLabels: {app: web}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: bots}
spec:
  replicas: 1
  selector:
    matchLabels: {app: bots}
  template:
    metadata:
      labels: {app: bots}
    spec:
      containers:
      - name: bots
        image: ghcr.io/acme/bots:1
        ports:
        - {containerPort: 8001}
---
apiVersion: v1
kind: Service
metadata: {name: bots}
spec:
  selector: {app: bots}
  ports:
  - {port: 8001, targetPort: 8001}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: arena
  annotations: {kubernetes.io/ingress.class: gce, kubernetes.io/ingress.global-static-ip-name: arena, networking.gke.io/managed-certificates: arena}
spec:
  ingressClassName: gce
  rules:
  - host: shop.example
    http:
      paths:
      - path: /*
        pathType: ImplementationSpecific
        backend:
          service:
            name: web
            port: {number: 80}
  - host: gke.shop.example
    http:
      paths:
      - path: /*
        pathType: ImplementationSpecific
        backend:
          service:
            name: web
            port: {number: 80}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: bots}
spec:
  podSelector:
    matchLabels: {app: bots}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector:
        matchLabels: {app: web}
    ports:
    - {port: 8001}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec:
  podSelector:
    matchLabels: {app: web}
  policyTypes: [Ingress]
  ingress:
  - from:
    - ipBlock: {cidr: 192.0.2.0/24}
    ports:
    - {port: 8080}
