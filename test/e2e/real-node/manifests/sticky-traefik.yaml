# A Traefik for one namespace that reads its own CRDs, and a weighted TraefikService. sticky.ts fills in the ${…}.
apiVersion: v1
kind: ServiceAccount
metadata: { name: traefik }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: traefik }
rules:
  - { apiGroups: [""], resources: [pods, services, secrets, configmaps], verbs: [get, list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
  - { apiGroups: [traefik.io], resources: ["*"], verbs: [get, list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: traefik }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: traefik }
subjects: [{ kind: ServiceAccount, name: traefik, namespace: "${namespace}" }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: traefikservices }
rules: [{ apiGroups: [traefik.io], resources: [traefikservices], verbs: [get, list, patch] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: traefikservices }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: traefikservices }
subjects: [{ kind: ServiceAccount, name: canary-rollout, namespace: "${namespace}" }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: traefik }
spec:
  selector: { matchLabels: { app: traefik } }
  template:
    metadata:
      labels: { app: traefik }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "9100" }
    spec:
      serviceAccountName: traefik
      containers:
        - name: traefik
          image: ${traefik}
          args:
            - traefik
            - --entrypoints.web.address=:8000
            - --entrypoints.metrics.address=:9100
            - --metrics.prometheus.entrypoint=metrics
            - --providers.file.filename=/tls/store.yaml
            - --providers.kubernetescrd.namespaces=${namespace}
            - --providers.kubernetescrd.disableclusterscoperesources=true
            - --providers.kubernetescrd.allowemptyservices=true
            - --global.checknewversion=false
            - --global.sendanonymoususage=false
          readinessProbe: { tcpSocket: { port: 8000 }, periodSeconds: 2 }
          resources: { requests: { cpu: 50m } }
---
apiVersion: v1
kind: Service
metadata: { name: traefik }
spec: { selector: { app: traefik }, ports: [{ port: 80, targetPort: 8000 }] }
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: { name: checkout }
spec: { weighted: { services: [{ name: checkout, port: 80 }] } }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: checkout }
spec:
  entryPoints: [web]
  routes: [{ kind: Rule, match: "Host(`${namespace}.test`)", services: [{ kind: TraefikService, name: checkout }] }]
