scenario: the Secret of a service account, as azure/k8s-set-context takes it, is no kubeconfig, and is told so
source: https://github.com/Azure/k8s-set-context/issues/2
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: |
    apiVersion: v1
    kind: Secret
    type: kubernetes.io/service-account-token
    metadata: { name: deployer, namespace: shop }
    data: { namespace: c2hvcA==, token: bm90LWEtcmVhbC10b2tlbg== }
ends: rejected cluster-unreachable
shows: ['Secret']
hides: ['bm90LWEtcmVhbC10b2tlbg']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
