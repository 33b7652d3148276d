scenario: a GKE Ingress with the class annotation `gce` is rejected, and the error suggests an HTTPRoute
source: cloud.google.com, kubectl apply of the first Ingress
base: [deployment, service]
ends: rejected route-not-found
rules: [route-none-found]
shows: [gce, HTTPRoute]
hides: ['route: KIND/NAME']
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { kubernetes.io/ingress.class: gce } }
spec: { defaultBackend: { service: { name: web, port: { number: 80 } } } }
