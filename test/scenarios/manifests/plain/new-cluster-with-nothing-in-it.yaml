scenario: a first release to an empty cluster creates the Deployment, and reports that the Service is not created
source: https://github.com/chanduusc/prismacloud-demo/pull/91
with:
  manifest: eks-deployment.yml
  image: python-server-app=123456789012.dkr.ecr.us-east-2.amazonaws.com/pythonscript:3f2a9c1d7e5b4a6c8d0e1f2a3b4c5d6e7f809a1b
  deployment: python-server
  route: replicas
files:
  eks-deployment.yml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: python-server }
    spec:
      replicas: 1
      selector: { matchLabels: { app: python-server } }
      template:
        metadata: { labels: { app: python-server } }
        spec:
          containers:
            - name: python-server-app
              image: 123456789012.dkr.ecr.us-east-2.amazonaws.com/pythonscript
              ports: [{ name: http, containerPort: 8080 }]
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: python-server }
    spec:
      selector: { app: python-server }
      ports: [{ name: http, port: 80, targetPort: 8080 }]
      type: LoadBalancer
ends: promoted completed
rules: [manifest-unreleased-objects]
shows: [Service]
