scenario: "a manifest in a hidden directory, for an app with only a LoadBalancer, is rejected with a hint to use `route: replicas`"
source: https://github.com/Azure/k8s-deploy/issues/256
with:
  manifest: .k8s/test-deployment.yml
  image: acme.azurecr.io/test-repo:9fceb02d0ae598e95dc970b74767f19372d61af8
files:
  .k8s/test-deployment.yml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: test-deployment}
    spec:
      replicas: 1
      selector:
        matchLabels: {app: test}
      template:
        metadata:
          labels: {app: test}
        spec:
          containers:
          - name: test-deployment
            image: acme.azurecr.io/test-repo
            ports:
            - {containerPort: 8080}
ends: rejected route-not-found
rules: [route-none-found]
shows: ["route: replicas"]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: test-deployment}
spec:
  replicas: 1
  selector:
    matchLabels: {app: test}
  template:
    metadata:
      labels: {app: test}
    spec:
      containers:
      - name: test-deployment
        image: acme.azurecr.io/test-repo:1
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: test-service}
spec:
  selector: {app: test}
  ports:
  - {name: http, port: 80, targetPort: 8080}
  type: LoadBalancer
