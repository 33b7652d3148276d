scenario: a kubeconfig in the workspace is read, and a backend with a ReadWriteOnce volume is rejected
source: 366522695qqcom/silver-telegram, .github/workflows/deploy-k8s.yml
with:
  deployment: backend
  manifest: all.yaml
  namespace: relay
  kubeconfig: '{{workspace}}/kubeconfig'
files:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: c
      cluster: {server: '{{server}}'}
    users:
    - name: u
      user: {token: '{{token}}'}
    contexts:
    - name: prod
      context: {cluster: c, user: u}
    current-context: prod
  all.yaml: |
    apiVersion: v1
    kind: Namespace
    metadata: {name: relay}
    ---
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: data, namespace: relay}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 8Gi}
    ---
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: web, namespace: relay}
    data: {MODE: live}
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: backend, namespace: relay}
    spec:
      replicas: 1
      selector:
        matchLabels: {app: backend}
      template:
        metadata:
          labels: {app: backend}
        spec:
          containers:
          - name: backend
            image: ghcr.io/acme/relay-backend:4f2a9c1d7b3e5a60918273645546372819a0b1c2
            ports:
            - {containerPort: 3000}
            readinessProbe:
              httpGet: {path: /ready, port: 3000}
              initialDelaySeconds: 5
            envFrom:
            - configMapRef: {name: web}
          volumes:
          - name: data
            persistentVolumeClaim: {claimName: data}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: backend, namespace: relay}
    spec:
      selector: {app: backend}
      ports:
      - {port: 3000, targetPort: 3000}
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: frontend, namespace: relay}
    spec:
      replicas: 1
      selector:
        matchLabels: {app: frontend}
      template:
        metadata:
          labels: {app: frontend}
        spec:
          containers:
          - name: frontend
            image: ghcr.io/acme/relay-frontend:4f2a9c1d7b3e5a60918273645546372819a0b1c2
            ports:
            - {containerPort: 80}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: frontend, namespace: relay}
    spec:
      selector: {app: frontend}
      ports:
      - {port: 80, targetPort: 80}
    ---
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata:
      name: relay
      annotations: {nginx.ingress.kubernetes.io/rewrite-target: /, cert-manager.io/cluster-issuer: live}
      namespace: relay
    spec:
      ingressClassName: nginx
      tls:
      - hosts: [shop.example]
        secretName: relay-tls
      rules:
      - host: shop.example
        http:
          paths:
          - path: /api
            pathType: Prefix
            backend:
              service:
                name: backend
                port: {number: 3000}
          - path: /socket.io
            pathType: Prefix
            backend:
              service:
                name: backend
                port: {number: 3000}
          - path: /
            pathType: Prefix
            backend:
              service:
                name: frontend
                port: {number: 80}
ends: rejected unsafe-strategy
rules: [pvc-read-write-once, manifest-unreleased-objects, router-end-of-life]
shows: [PersistentVolumeClaim/data]
---
apiVersion: v1
kind: Namespace
metadata: {name: relay}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: relay}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 8Gi}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web, namespace: relay}
data: {MODE: live}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: backend, namespace: relay}
spec:
  replicas: 1
  selector:
    matchLabels: {app: backend}
  template:
    metadata:
      labels: {app: backend}
    spec:
      containers:
      - name: backend
        image: ghcr.io/acme/relay-backend:1b7e0d2
        ports:
        - {containerPort: 3000}
        readinessProbe:
          httpGet: {path: /ready, port: 3000}
          initialDelaySeconds: 5
        envFrom:
        - configMapRef: {name: web}
      volumes:
      - name: data
        persistentVolumeClaim: {claimName: data}
---
apiVersion: v1
kind: Service
metadata: {name: backend, namespace: relay}
spec:
  selector: {app: backend}
  ports:
  - {port: 3000, targetPort: 3000}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: frontend, namespace: relay}
spec:
  replicas: 1
  selector:
    matchLabels: {app: frontend}
  template:
    metadata:
      labels: {app: frontend}
    spec:
      containers:
      - name: frontend
        image: ghcr.io/acme/relay-frontend:1b7e0d2
        ports:
        - {containerPort: 80}
---
apiVersion: v1
kind: Service
metadata: {name: frontend, namespace: relay}
spec:
  selector: {app: frontend}
  ports:
  - {port: 80, targetPort: 80}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: relay
  annotations: {nginx.ingress.kubernetes.io/rewrite-target: /, cert-manager.io/cluster-issuer: live}
  namespace: relay
spec:
  ingressClassName: nginx
  tls:
  - hosts: [shop.example]
    secretName: relay-tls
  rules:
  - host: shop.example
    http:
      paths:
      - path: /api
        pathType: Prefix
        backend:
          service:
            name: backend
            port: {number: 3000}
      - path: /socket.io
        pathType: Prefix
        backend:
          service:
            name: backend
            port: {number: 3000}
      - path: /
        pathType: Prefix
        backend:
          service:
            name: frontend
            port: {number: 80}
