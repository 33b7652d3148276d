apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: { name: search, namespace: shop }
spec:
  selector: { matchLabels: { app: search } }
  template:
    metadata: { labels: { app: search } }
    spec: { containers: [{ name: app, image: "registry.example/search:1" }] }
  strategy:
    canary:
      stableService: search
      canaryService: search-next
      trafficRouting:
        plugins:
          argoproj-labs/openshift:
            routes: [search]
      steps:
      - setWeight: 15
      - analysis:
        templates:
        - templateName: errors
      - pause: { duration: 90 }
      - setWeight: 60
      - pause: {}
