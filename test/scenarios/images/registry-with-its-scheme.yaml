scenario: an `https://` prefix on the registry, as a login action prints it, is removed from the image
source: https://github.com/elgohr/ecr-login-action/issues/12
base: [deployment, service, httproute]
with:
  image: https://111122223333.dkr.ecr.eu-west-1.amazonaws.com/web:2
users: httproute/web
ends: promoted completed
shows: ["amazonaws.com/web:2"]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: web
          image: 111122223333.dkr.ecr.eu-west-1.amazonaws.com/web:1
          ports: [{ name: http, containerPort: 8080 }]
