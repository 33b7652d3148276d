scenario: the output of `kubectl get -o yaml` is accepted as a manifest
source: https://github.com/kubernetes/kubernetes/issues/33241
base: [deployment, service, httproute]
with:
  manifest: deployment.yaml
files:
  deployment.yaml: |
    apiVersion: v1
    items:
    - apiVersion: apps/v1
      kind: Deployment
      metadata:
        annotations:
          deployment.kubernetes.io/revision: "7"
          kubectl.kubernetes.io/last-applied-configuration: |
            {"apiVersion":"apps/v1","kind":"Deployment","metadata":{"annotations":{},"name":"web","namespace":"shop"}}
        creationTimestamp: "2025-03-08T07:09:30Z"
        generation: 7
        name: web
        namespace: shop
        resourceVersion: "54186"
        uid: 0d1f3a52-7593-11e6-a28d-000000000001
      spec:
        progressDeadlineSeconds: 600
        replicas: 2
        revisionHistoryLimit: 10
        selector: { matchLabels: { app: web } }
        strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 25%, maxUnavailable: 25% } }
        template:
          metadata:
            creationTimestamp: null
            labels: { app: web }
          spec:
            containers:
            - image: ghcr.io/acme/web:1
              imagePullPolicy: IfNotPresent
              name: web
              ports: [{ containerPort: 8080, name: http, protocol: TCP }]
              resources: {}
              terminationMessagePath: /dev/termination-log
              terminationMessagePolicy: File
            dnsPolicy: ClusterFirst
            restartPolicy: Always
            schedulerName: default-scheduler
            securityContext: {}
            terminationGracePeriodSeconds: 30
      status: { availableReplicas: 2, observedGeneration: 7, readyReplicas: 2, replicas: 2, updatedReplicas: 2 }
    kind: List
    metadata: { resourceVersion: "" }
ends: promoted completed
rules: [manifest-unreleased-fields]
