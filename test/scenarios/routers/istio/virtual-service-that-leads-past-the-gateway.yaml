scenario: a VirtualService that routes only to other Services is rejected, and the error lists them
source: 2025-demo-01/svc-gateway, k8s
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: virtualservice/public
ends: rejected route-not-found
rules: [route-no-stable-backend]
shows: [trade, wallet]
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
      annotations: {prometheus.io/scrape: 'true', prometheus.io/port: '8080', prometheus.io/path: /metrics}
    spec:
      containers:
      - name: app
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 8080}
        - {name: http-metrics, containerPort: 8080}
        readinessProbe:
          httpGet: {path: /ready, port: 8080}
          initialDelaySeconds: 5
      serviceAccountName: web
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {port: 80, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: trade}
spec:
  replicas: 1
  selector:
    matchLabels: {app: trade}
  template:
    metadata:
      labels: {app: trade}
    spec:
      containers:
      - name: trade
        image: ghcr.io/acme/trade:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: trade}
spec:
  selector: {app: trade}
  ports:
  - {port: 8080, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: wallet}
spec:
  replicas: 1
  selector:
    matchLabels: {app: wallet}
  template:
    metadata:
      labels: {app: wallet}
    spec:
      containers:
      - name: wallet
        image: ghcr.io/acme/wallet:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: wallet}
spec:
  selector: {app: wallet}
  ports:
  - {port: 8080, targetPort: 8080}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: public}
spec:
  hosts: [shop.example]
  gateways: [public]
  http:
  - match:
    - uri: {prefix: /api/trade}
    retries: {attempts: 2, perTryTimeout: 500ms, retryOn: '5xx,connect-failure'}
    route:
    - destination:
        host: trade.shop.svc.cluster.local
        port: {number: 8080}
  - match:
    - uri: {prefix: /api/wallet}
    retries: {attempts: 2, perTryTimeout: 500ms, retryOn: '5xx,connect-failure'}
    route:
    - destination:
        host: wallet.shop.svc.cluster.local
        port: {number: 8080}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 10
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 75}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 1
  selector:
    matchLabels: {app: web}
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: default}
spec:
  mtls: {mode: STRICT}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: web}
spec:
  selector:
    matchLabels: {app: web}
  action: ALLOW
  rules:
  - from:
    - source:
        requestPrincipals: ['https://auth.example/*']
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
    - podSelector:
        matchLabels: {istio: ingressgateway}
    ports:
    - {port: 8080}
