scenario: route discovery rejects a TraefikService that only mirrors, and the error names `spec.mirroring`
source: traefik/traefik, pkg/provider/kubernetes/crd/fixtures/with_mirroring.yml
base: [deployment-own-registry, service-unnamed-port]
ends: rejected route-not-found
rules: [route-none-found]
shows: [spec.mirroring]
hides: [nothing identifies it as]
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: web }
spec:
  mirroring: { name: web, port: 80, mirrors: [{ name: shadow, port: 80, percent: 10 }] }
