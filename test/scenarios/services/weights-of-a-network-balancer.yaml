scenario: "a Service with NLB weight annotations has no supported route, and the error suggests `route: replicas`"
source: https://github.com/kubernetes-sigs/aws-load-balancer-controller/pull/4455
base: [deployment]
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: legacy }
spec:
  replicas: 2
  selector: { matchLabels: { app: legacy } }
  template:
    metadata: { labels: { app: legacy } }
    spec:
      containers:
        - name: legacy
          image: ghcr.io/acme/legacy:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: legacy }
spec: { selector: { app: legacy }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-type: external
    service.beta.kubernetes.io/actions.TCP-80: '{"type":"forward","forwardConfig":{"baseServiceWeight":80,"targetGroups":[{"serviceName":"legacy","servicePort":80,"weight":20}]}}'
spec:
  type: LoadBalancer
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
