scenario: "an app reached from another namespace's Ingress by an ExternalName is rejected, with a hint to use `route: replicas`"
source: https://github.com/kubernetes/kubernetes/issues/17088
base: [deployment, service]
users: service/web
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas"]
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: edge }
spec: { type: ExternalName, externalName: web.shop.svc.cluster.local }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, namespace: edge }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
