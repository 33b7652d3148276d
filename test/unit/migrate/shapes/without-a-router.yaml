apiVersion: flagger.app/v1beta1
kind: Canary
metadata:
  name: wiki
  namespace: wiki
  labels: { kustomize.toolkit.fluxcd.io/name: apps, kustomize.toolkit.fluxcd.io/namespace: flux-system }
spec:
  provider: kubernetes
  targetRef: { apiVersion: apps/v1, kind: Deployment, name: wiki }
  autoscalerRef:
    kind: ScaledObject
    name: wiki
    primaryScalerReplicas: { minReplicas: 4 }
  service: { port: 80 }
  analysis:
    interval: 2m
    iterations: 3
    threshold: 2
    metrics:
      - name: memory
        templateRef: { name: memory }
        templateVariables: { container: app }
        thresholdRange: { max: 512 }
    webhooks:
      - name: smoke
        type: pre-rollout
        url: http://tester.tools/
        metadata: { cmd: "curl -sf http://wiki-canary.wiki/health | grep ok" }
---
apiVersion: flagger.app/v1beta1
kind: MetricTemplate
metadata: { name: memory }
spec:
  provider: { type: prometheus, address: "http://store.metrics.svc.cluster.local:8481/select/0/prometheus" }
  query: max(memory_mib{id=~"/{{ namespace }}/{{ target }}-[a-z0-9]+-[a-z0-9]+/{{ variables.container }}"})
