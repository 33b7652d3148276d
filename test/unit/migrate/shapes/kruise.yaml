    apiVersion: rollouts.kruise.io/v1beta1
    kind: Rollout
    metadata: { name: media, namespace: shop }
    spec:
      workloadRef: { apiVersion: apps/v1, kind: Deployment, name: media }
      strategy:
        canary:
          steps:
          - replicas: 2
            matches:
            - headers: [{ type: Exact, name: x-staff, value: "yes" }]
            - path: { value: /beta }
          - traffic: 30%
            pause: { duration: 120 }
          trafficRoutings:
          - service: media
            ingress: { name: media }
            customNetworkRefs:
            - { apiVersion: networking.istio.io/v1, kind: VirtualService, name: media }
