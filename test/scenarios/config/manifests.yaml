affinity-as-a-text:
  scenario: a manifest whose `affinity` is a string, as in some Helm values, is rejected
  source: https://github.com/codecentric/helm-charts/pull/469
  with:
    prometheus: "{{store}}"
    metrics: |
      - preset: auto
    manifest: k8s/web.yaml
  files:
    k8s/web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata:
            labels: { app: web }
          spec:
            affinity: |
              podAntiAffinity:
                preferredDuringSchedulingIgnoredDuringExecution: []
            containers:
              - name: web
                image: ghcr.io/acme/web:1
                ports: [{ name: http, containerPort: 8080 }]
  rules: [invalid-manifest]
  shows: [affinity, k8s/web.yaml]
annotations-beside-the-metadata:
  scenario: "`annotations` outside the pod template's `metadata` is rejected, and the error shows where it belongs"
  source: https://github.com/helm/helm/issues/4233
  with:
    image: ""
    prometheus: "{{store}}"
    manifest: web.yaml
  files:
    web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata:
            labels: { app: web }
          annotations: { checksum/config: 5d41402a }
          spec:
            containers:
              - name: web
                image: ghcr.io/acme/web:2
                ports: [{ name: http, containerPort: 8080 }]
  rules: [invalid-manifest]
  shows: [annotations, metadata]
baked-for-the-default-namespace:
  scenario: a chart rendered for the `default` namespace is rejected in another one, and the error names both
  source: https://github.com/microsoft/azure-pipelines-tasks/issues/10780
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    namespace: shop
    metrics: |
      - preset: auto
    manifest: k8s/app.yaml
  files:
    k8s/app.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
        namespace: default
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - name: web
              image: registry.example/web:2
              ports:
              - containerPort: 8080
  rules: [manifest-deployment-not-found]
  shows: [default, shop]
blue-green-with-no-buffer:
  scenario: "k8s-deploy's three manifest files and `keep-stable: 0` are rejected, and each error suggests a valid fix"
  source: https://github.com/Azure/k8s-deploy/issues/143
  with:
    deployment: ""
    prometheus: "{{store}}"
    manifest: |
      deployment.yaml
      service.yaml
      ingress.yaml
    image: acme.azurecr.io/web:2
    strategy: blue-green
    weights: ''
    keep-stable: '0'
  files:
    deployment.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web}
      spec:
        replicas: 2
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - name: web
              image: acme.azurecr.io/web
              ports:
              - {containerPort: 8080}
    service.yaml: |
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        selector: {app: web}
        ports:
        - {name: http, port: 80, targetPort: 8080}
    ingress.yaml: |
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: web}
      spec:
        ingressClassName: nginx
        rules:
        - host: app.example.com
          http:
            paths:
            - path: /
              pathType: Prefix
              backend:
                service:
                  name: web
                  port: {number: 80}
  rules: [invalid-duration, invalid-manifest]
  shows: ["`1s`"]
  hides: ["`0s`"]
chart-folder-after-helm-upgrade:
  scenario: a Helm chart directory as `manifest` is rejected
  source: https://github.com/koslib/helm-eks-action/issues/41
  with:
    manifest: ./helm/api-gateway
    deployment: api-gateway
    image: 123456789012.dkr.ecr.us-east-2.amazonaws.com/api-gateway-sandbox:3f2a9c1d7e5b4a6c8d0e1f2a3b4c5d6e7f809a1b
  files:
    helm/api-gateway/Chart.yaml: |
      apiVersion: v2
      name: api-gateway
      version: 0.1.0
    helm/api-gateway/values.yaml: |
      replicaCount: 1
    helm/api-gateway/templates/deployment.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: {{ .Release.Name }}
  rules: [invalid-manifest]
  shows: [./helm/api-gateway]
containers-as-a-map:
  scenario: "`containers` written as a map instead of a list is rejected"
  source: https://github.com/Greenstand/treetracker-admin-api/pull/566
  with:
    prometheus: "{{store}}"
    manifest: k8s/web.yaml
    metrics: |
      - preset: auto
  files:
    k8s/web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            containers:
              name: web
              image: ghcr.io/acme/web:2
              env:
                - { name: PUBLISH, value: "true" }
  rules: [invalid-manifest]
  shows: [containers]
dash-glued-to-the-name:
  scenario: a container entry with no space after its dash is rejected as invalid YAML
  source: https://github.com/coreos/container-linux-update-operator/issues/189
  with:
    image: ""
    prometheus: "{{store}}"
    manifest: k8s/web.yaml
    metrics: |
      - preset: auto
  files:
    k8s/web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            containers:
            -name: web
              image: ghcr.io/acme/web:2
              ports: [{ name: http, containerPort: 8080 }]
  rules: [invalid-yaml]
  shows: [k8s/web.yaml]
dashes-glued-to-the-next-object:
  scenario: a manifest with text on the same line as `---` is rejected as invalid YAML
  source: https://github.com/fluxcd/helm-controller/issues/1423
  with:
    image: ""
    prometheus: "{{store}}"
    metrics: |
      - preset: auto
    manifest: web.yaml
  files:
    web.yaml: |
      apiVersion: v1
      kind: Service
      metadata: { name: web }
      spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
      ---apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            containers:
              - name: web
                image: ghcr.io/acme/web:2
                ports: [{ name: http, containerPort: 8080 }]
  rules: [invalid-yaml]
  shows: ["---"]
files-joined-without-dashes:
  scenario: a Service and a Deployment concatenated without a separator are rejected, and the error suggests `---`
  source: https://github.com/istio/operator/pull/68
  with:
    image: ""
    prometheus: "{{store}}"
    metrics: |
      - preset: auto
    manifest: web.yaml
  files:
    web.yaml: |
      apiVersion: v1
      kind: Service
      metadata: { name: web }
      spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            containers:
              - name: web
                image: ghcr.io/acme/web:2
                ports: [{ name: http, containerPort: 8080 }]
  rules: [invalid-yaml]
  shows: ["---"]
folder-of-alerts:
  scenario: a `manifest` directory with only alerting rules is rejected
  source: https://github.com/Azure/k8s-deploy/issues/210
  with:
    image: ""
    deployment: ""
    manifest: |
      k8s/production/alerts
  files:
    k8s/production/alerts/kafka.yml: |
      apiVersion: monitoring.coreos.com/v1
      kind: PrometheusRule
      metadata: { name: kafka }
      spec: { groups: [{ name: kafka, rules: [{ alert: Lag, expr: lag > 100 }] }] }
    k8s/production/alerts/monitoring.yml: |
      apiVersion: monitoring.coreos.com/v1
      kind: PrometheusRule
      metadata: { name: monitoring }
      spec: { groups: [{ name: monitoring, rules: [{ alert: Lag, expr: lag > 100 }] }] }
  rules: [invalid-manifest]
folder-of-manifests:
  scenario: a directory as `manifest` is rejected, and the error suggests one file or `kustomize build`
  source: https://github.com/Azure/k8s-deploy/issues/173
  with:
    image: ""
    prometheus: "{{store}}"
    manifest: manifests
  files:
    manifests/deployment.yaml: |
      kind: Deployment
  rules: [invalid-manifest]
fragment-of-jkube:
  scenario: a JKube fragment that has only a `spec` is rejected as an incomplete object
  source: https://github.com/eclipse-jkube/jkube/issues/450
  with:
    prometheus: "{{store}}"
    metrics: |
      - preset: auto
    manifest: web.yaml
  files:
    web.yaml: |
      spec:
        template:
          spec:
            containers:
              - ports:
                  - { name: http, containerPort: 8080 }
  rules: [invalid-yaml]
  shows: [kind]
helm-warning-in-the-bundle:
  scenario: a rendered manifest that starts with a Helm warning is rejected, and the error names the file
  source: https://github.com/Azure/actions/issues/48
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    namespace: shop
    metrics: |
      - preset: auto
    manifest: k8s/app.yaml
  files:
    k8s/app.yaml: |
      WARNING: others can read the kubeconfig. Location: /home/runner/work/_temp/kubeconfig_17
      ---
      apiVersion: v1
      kind: Service
      metadata:
        name: web
      spec:
        selector:
          app: web
        ports:
        - port: 80
          targetPort: 8080
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - name: web
              image: registry.example/web:2
              ports:
              - containerPort: 8080
  rules: [invalid-yaml]
  shows: [k8s/app.yaml]
image-tells-which-deployment:
  scenario: a manifest with two Deployments is rejected without the input `deployment`, and the error lists both
  source: https://github.com/Azure/k8s-deploy/issues/3
  with:
    deployment: ""
    prometheus: "{{store}}"
    manifest: vote.yaml
    image: acme.azurecr.io/vote-front:3f2a9c1
    route: replicas
  files:
    vote.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: vote-back }
      spec:
        replicas: 1
        selector: { matchLabels: { app: vote-back } }
        template:
          metadata: { labels: { app: vote-back } }
          spec:
            containers:
              - name: vote-back
                image: "redis:6"
                ports: [{ name: redis, containerPort: 6379 }]
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: vote-back }
      spec: { selector: { app: vote-back }, ports: [{ port: 6379 }] }
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: vote-front }
      spec:
        replicas: 1
        selector: { matchLabels: { app: vote-front } }
        template:
          metadata: { labels: { app: vote-front } }
          spec:
            containers:
              - name: vote-front
                image: "acme.azurecr.io/vote-front:v1"
                ports: [{ containerPort: 80 }]
                env: [{ name: REDIS, value: vote-back }]
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: vote-front }
      spec: { type: LoadBalancer, selector: { app: vote-front }, ports: [{ port: 80 }] }
  rules: [missing-input]
  shows: [vote-front, deployment]
image-that-kustomize-did-not-set:
  scenario: the starter workflow's `PROJECT_ID/IMAGE:TAG`, which Kustomize did not replace, is rejected
  source: google-github-actions/setup-gcloud, example-workflows/gke/deployment.yml
  with:
    image: ""
    prometheus: "{{store}}"
    namespace: shop
    metrics: |
      - preset: auto
    route: replicas
    manifest: k8s/app.yaml
  files:
    k8s/app.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        minReadySeconds: 5
        strategy:
          rollingUpdate:
            maxSurge: 1
            maxUnavailable: 1
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - name: web
              image: registry.example/PROJECT_ID/IMAGE:TAG
              ports:
              - containerPort: 8080
  rules: [invalid-manifest]
  shows: [PROJECT_ID]
init-container-without-an-image:
  scenario: an init container without an image is rejected, and the error names the container
  source: https://github.com/databus23/helm-diff/pull/417
  with:
    image: ""
    prometheus: "{{store}}"
    metrics: |
      - preset: auto
    manifest: web.yaml
  files:
    web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            containers:
              - name: web
                image: ghcr.io/acme/web:2
                ports: [{ name: http, containerPort: 8080 }]
            initContainers:
              - name: prepare
                command: [sh, -c, "true"]
  rules: [invalid-manifest]
  shows: [image, prepare]
kustomization-as-manifest:
  scenario: a kustomization.yaml as `manifest` is rejected, and the error suggests `apply`
  source: https://github.com/microsoft/azure-pipelines-tasks/issues/13173
  with:
    manifest: k8s/kustomization.yaml
  files:
    k8s/kustomization.yaml: |
      resources:
      - deployment.yaml
      - service.yaml
      images:
      - name: web
        newName: ghcr.io/acme/web
        newTag: "2"
  rules: [invalid-yaml]
  shows: ["`apply`"]
labels-past-the-selector:
  scenario: a manifest whose pod labels do not match its selector is rejected, and the error names the label
  source: https://github.com/kubernetes-for-developers/kfd-flask/pull/6
  with:
    image: ""
    prometheus: "{{store}}"
    manifest: web.yaml
  files:
    web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata:
            labels: { app: shop }
          spec:
            containers:
              - name: web
                image: ghcr.io/acme/web:2
                ports: [{ name: http, containerPort: 8080 }]
  rules: [invalid-manifest]
  shows: [selector, app]
licence-header-in-a-chart:
  scenario: a ServiceAccount whose `apiVersion` ended up in a licence comment is rejected, and the error names its kind
  source: https://github.com/Azure/k8s-bake/issues/117
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    namespace: shop
    metrics: |
      - preset: auto
    manifest: k8s/app.yaml
  files:
    k8s/app.yaml: |
      ---
      # Source: web/templates/account.yaml
      # SPDX-License-Identifier: MIT
      #apiVersion: v1
      kind: ServiceAccount
      metadata:
        name: web
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - name: web
              image: registry.example/web:2
              ports:
              - containerPort: 8080
  rules: [invalid-yaml]
  shows: ["`ServiceAccount`", "`apiVersion`"]
manifest-by-its-address:
  scenario: a URL as `manifest` is rejected, because a file path is required
  source: https://github.com/Azure/k8s-deploy/pull/251
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    namespace: shop
    metrics: |
      - preset: auto
    manifest: https://files.example/shop/web.yaml
  rules: [invalid-manifest]
  shows: [manifest]
manifest-of-a-cronjob:
  scenario: a manifest with only a CronJob is rejected, and the error names that kind
  source: https://github.com/Azure/k8s-deploy/issues/243
  with:
    deployment: ""
    prometheus: "{{store}}"
    image: registry.example/report:2
    namespace: shop
    metrics: |
      - preset: auto
    manifest: k8s/app.yaml
  files:
    k8s/app.yaml: |
      apiVersion: batch/v1
      kind: CronJob
      metadata:
        name: report
      spec:
        schedule: 0 3 * * *
        jobTemplate:
          spec:
            template:
              spec:
                restartPolicy: Never
                containers:
                - name: report
                  image: registry.example/report
  rules: [missing-input]
  shows: [CronJob]
manifest-of-a-removed-api:
  scenario: an `apps/v1beta1` Deployment without a selector is rejected, and the error suggests `apps/v1`
  source: do-community/example-doctl-action, config/deployment.yml
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    namespace: shop
    metrics: |
      - preset: auto
    route: replicas
    manifest: k8s/app.yaml
  files:
    k8s/app.yaml: |
      apiVersion: apps/v1beta1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - name: web
              image: <IMAGE>
              ports:
              - containerPort: 8080
      ---
      apiVersion: v1
      kind: Service
      metadata:
        name: web
      spec:
        selector:
          app: web
        ports:
        - port: 80
          targetPort: 8080
        type: LoadBalancer
  rules: [invalid-manifest]
  shows: [apps/v1]
manifest-that-came-out-empty:
  scenario: an empty manifest is rejected instead of releasing `image` alone
  source: https://github.com/Azure/k8s-deploy/issues/33
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    namespace: shop
    metrics: |
      - preset: auto
    manifest: k8s/app.yaml
  files:
    k8s/app.yaml: ''
  rules: [manifest-deployment-not-found]
  shows: [k8s/app.yaml]
manifest-that-says-default:
  scenario: "a manifest with `namespace: default` is rejected when the release targets another namespace"
  source: hasura/graphql-engine, install-manifests/kubernetes/deployment.yaml
  with:
    image: ""
    deployment: ""
    manifest: deployment.yaml
    namespace: shop
    route: replicas
  files:
    deployment.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: hasura, namespace: default }
      spec:
        replicas: 1
        selector: { matchLabels: { app: hasura } }
        template:
          metadata: { labels: { app: hasura }, creationTimestamp: null }
          spec:
            containers:
              - name: hasura
                image: "hasura/graphql-engine:v2.48.16"
                ports: [{ name: http, containerPort: 8080 }]
                env: [{ name: HASURA_GRAPHQL_ENABLE_CONSOLE, value: "true" }]
                readinessProbe: { httpGet: { path: /healthz, port: http } }
                resources: {}
  rules: [manifest-deployment-not-found]
  shows: [default, namespace]
manifest-with-a-prefix:
  scenario: a manifest whose Deployment has a name prefix is rejected, and the error shows the prefixed name
  source: https://github.com/kubernetes-sigs/kustomize/blob/master/api/types/kustomization.go
  with:
    image: ""
    manifest: k8s/web.yaml
  files:
    k8s/web.yaml: "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: prod-web\nspec:\n  replicas: 2\n  selector:\n    matchLabels:\n      app: web\n  template:\n    metadata:\n      labels:\n        app: web\n    spec:\n      containers:\n        - name: web\n          image: ghcr.io/acme/web:2\n          env:\n            - name: PORT\n              value: \"8080\"\n          ports:\n            - name: http\n              containerPort: 8080\n"
  rules: [manifest-deployment-not-found]
  shows: [prod-web]
manifest-with-the-other-ending:
  scenario: a manifest path with `.yaml` instead of `.yml` is rejected, and the error suggests the existing file
  source: https://github.com/Azure/k8s-deploy/issues/307
  with:
    prometheus: "{{store}}"
    metrics: |
      - preset: auto
    manifest: k8s/web.yaml
  files:
    k8s/web.yml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata:
            labels: { app: web }
          spec:
            containers:
              - name: web
                image: ghcr.io/acme/web:1
                ports: [{ name: http, containerPort: 8080 }]
  rules: [invalid-manifest]
  shows: [k8s/web.yml]
manifests-by-a-pattern:
  scenario: a glob as `manifest` is rejected, and the error suggests combining the files
  source: https://github.com/Azure/k8s-deploy/issues/322
  with:
    image: ""
    manifest: k8s/*.yaml
  files:
    k8s/web.yaml: "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: web\nspec:\n  replicas: 2\n  selector:\n    matchLabels:\n      app: web\n  template:\n    metadata:\n      labels:\n        app: web\n    spec:\n      containers:\n        - name: web\n          image: ghcr.io/acme/web:2\n          ports:\n            - name: http\n              containerPort: 8080\n"
    k8s/service.yaml: "apiVersion: v1\nkind: Service\nmetadata: {name: web}\n"
  rules: [invalid-manifest]
markers-of-a-merge:
  scenario: a manifest with merge conflict markers is rejected
  source: https://github.com/openobserve/openobserve-helm-chart/pull/213
  with:
    image: ""
    prometheus: "{{store}}"
    metrics: |
      - preset: auto
    manifest: web.yaml
  files:
    web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            containers:
              - name: web
                image: ghcr.io/acme/web:2
                ports: [{ name: http, containerPort: 8080 }]
      <<<<<<< HEAD
            terminationGracePeriodSeconds: 45
      =======
            enableServiceLinks: false
      >>>>>>> main
  rules: [invalid-yaml]
  shows: [web.yaml]
number-in-an-environment:
  scenario: an unquoted number as an env value in a manifest is rejected, and the error suggests quotes
  source: https://kubernetes.io/docs/tasks/inject-data-application/define-environment-variable-container/
  with:
    image: ""
    manifest: k8s/web.yaml
  files:
    k8s/web.yaml: "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: web\nspec:\n  replicas: 2\n  selector:\n    matchLabels:\n      app: web\n  template:\n    metadata:\n      labels:\n        app: web\n    spec:\n      containers:\n        - name: web\n          image: ghcr.io/acme/web:2\n          env:\n            - name: PORT\n              value: 8080\n          ports:\n            - name: http\n              containerPort: 8080\n"
  rules: [invalid-manifest]
  shows: [PORT]
overlay-patch-as-manifest:
  scenario: a Kustomize patch with only a name and `replicas` is rejected as an incomplete Deployment
  source: kubernetes-sigs/kustomize, examples/helloWorld/README.md
  with:
    prometheus: "{{store}}"
    manifest: rendered.yaml
    deployment: shop-web
    namespace: shop
    metrics: |
      - preset: auto
    image: registry.example/web:2
  files:
    rendered.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: shop-web
      spec:
        replicas: 6
  rules: [invalid-manifest]
  shows: [rendered.yaml]
page-of-github-in-place-of-the-file:
  scenario: a GitHub HTML page downloaded instead of the raw manifest is rejected as HTML
  source: https://github.com/cri-o/cri-o/issues/5285
  with:
    prometheus: "{{store}}"
    manifest: k8s/web.yaml
    metrics: |
      - preset: auto
  files:
    k8s/web.yaml: |
      <!DOCTYPE html>
      <html lang="en">
        <head>
          <meta charset="utf-8">
          <title>shop/web.yaml at main</title>
          <meta name="description" content="The shop: its manifests">
          <style>
            body { margin: 0; }
          </style>
        </head>
        <body><td>kind: Deployment</td></body>
      </html>
  rules: [invalid-yaml]
  shows: [HTML]
patch-that-added-a-container:
  scenario: a container without an image, added by a patch with the wrong container name, is rejected
  source: https://github.com/kubernetes-sigs/kustomize/issues/5118
  with:
    prometheus: "{{store}}"
    manifest: k8s/web.yaml
    metrics: |
      - preset: auto
  files:
    k8s/web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
              - name: storefront
                env:
                  - name: STAGE
                    value: production
              - name: web
                image: ghcr.io/acme/web
                ports:
                  - name: http
                    containerPort: 8080
  rules: [invalid-manifest]
  shows: [storefront]
port-that-a-script-did-not-fill:
  scenario: a `containerPort` that is still the placeholder `${PORT}` is rejected
  source: https://github.com/inclusionAI/Avernet/pull/1558
  with:
    prometheus: "{{store}}"
    manifest: k8s/web.yaml
    metrics: |
      - preset: auto
  files:
    k8s/web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            containers:
              - name: web
                image: ${IMAGE}
                ports:
                  - name: http
                    containerPort: ${PORT}
                readinessProbe:
                  httpGet:
                    path: ${PROBE_PATH}
                    port: ${PORT}
  rules: [invalid-manifest]
  shows: ["${PORT}"]
port-under-a-wrong-key:
  scenario: a container port with an unknown key is rejected, and the error suggests `containerPort`
  source: https://github.com/localstack/helm-charts/issues/18
  with:
    image: ""
    prometheus: "{{store}}"
    manifest: web.yaml
  files:
    web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata:
            labels: { app: web }
          spec:
            containers:
              - name: web
                image: ghcr.io/acme/web:2
                ports: [{ name: http, container: 8080 }]
  rules: [invalid-manifest]
  shows: [containerPort]
registry-name-that-came-out-empty:
  scenario: an image with an empty registry name before `.azurecr.io` is rejected
  source: https://github.com/Azure/k8s-deploy/issues/245
  with:
    prometheus: "{{store}}"
    image: |
      .azurecr.io/web:41
    manifest: |
      k8s/deployment.yaml
    metrics: |
      - preset: auto
  files:
    k8s/deployment.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - name: web
              image: acme.azurecr.io/web
              ports:
              - name: http
                containerPort: 8080
  rules: [invalid-image]
  shows: [".azurecr.io/web:41"]
resources-written-twice:
  scenario: a container with a duplicate `resources` key is rejected, and the error gives the line number
  source: spring-petclinic/spring-petclinic-cloud, k8s/api-gateway-deployment.yaml
  with:
    deployment: ""
    manifest: api-gateway.yaml
    image: ghcr.io/acme/api-gateway:2
    route: replicas
  files:
    api-gateway.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: api-gateway }
      spec:
        replicas: 1
        strategy: {}
        selector: { matchLabels: { app: api-gateway } }
        template:
          metadata: { labels: { app: api-gateway } }
          spec:
            containers:
              - name: api-gateway
                image: "${REPOSITORY_PREFIX}/api-gateway:latest"
                ports: [{ name: http, containerPort: 8080 }]
                resources: { limits: { memory: 1Gi } }
                readinessProbe: { httpGet: { path: /actuator/health, port: 8080 }, initialDelaySeconds: 15 }
                resources: {}
      status: {}
  rules: [invalid-yaml]
  shows: ["api-gateway.yaml:17"]
scrape-port-without-quotes:
  scenario: pod annotations with an unquoted number and boolean are rejected, and the errors suggest quotes
  source: https://github.com/aws/eks-pod-identity-agent/pull/23
  with:
    image: ""
    prometheus: "{{store}}"
    manifest: k8s/web.yaml
    metrics: |
      - preset: auto
  files:
    k8s/web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
            annotations:
              prometheus.io/scrape: true
              prometheus.io/port: 8080
          spec:
            containers:
              - name: web
                image: ghcr.io/acme/web:2
                ports:
                  - name: http
                    containerPort: 8080
  rules: [invalid-manifest]
  shows: [prometheus.io/port, prometheus.io/scrape, quot]
several-manifests:
  scenario: two paths in `manifest` are rejected, and the error suggests combining the files
  source: https://github.com/Azure/k8s-deploy/issues/315
  with:
    image: ""
    prometheus: "{{store}}"
    manifest: |
      manifests/deployment.yaml
      manifests/service.yaml
  rules: [invalid-manifest]
spaces-from-bake-overrides:
  scenario: a manifest image that contains a space, left by k8s-bake overrides, is rejected
  source: https://github.com/Azure/k8s-bake/issues/81
  with:
    image: ""
    prometheus: "{{store}}"
    namespace: shop
    metrics: |
      - preset: auto
    manifest: k8s/app.yaml
  files:
    k8s/app.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - name: web
              image: ' registry.example/web: 4f2a9c1-main'
              ports:
              - containerPort: 8080
  rules: [invalid-manifest]
  shows: [k8s/app.yaml, image]
stars-in-place-of-the-image:
  scenario: a manifest image of asterisks, which YAML reads as an alias, is rejected with the line number
  source: https://github.com/Azure/k8s-deploy/issues/148
  with:
    prometheus: "{{store}}"
    manifest: k8s/web.yaml
    metrics: |
      - preset: auto
  files:
    k8s/web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
              - name: web
                image: ********
                ports:
                  - name: http
                    containerPort: 8080
  rules: [invalid-yaml]
  shows: [k8s/web.yaml, "17"]
stateful-app-whose-database-is-the-deployment:
  scenario: a manifest whose app is a StatefulSet is rejected instead of giving its image to the database Deployment
  source: https://github.com/keycloak/keycloak-quickstarts/blob/HEAD/kubernetes/keycloak.yaml
  with:
    deployment: ""
    manifest: keycloak.yaml
    image: registry.example/keycloak:26.3.0
    route: replicas
  files:
    keycloak.yaml: |
      apiVersion: v1
      kind: Service
      metadata: {name: keycloak}
      spec:
        selector: {app: keycloak}
        ports:
        - {name: http, port: 8080, targetPort: http}
      ---
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: keycloak}
      spec:
        replicas: 2
        serviceName: keycloak-discovery
        selector:
          matchLabels: {app: keycloak}
        template:
          metadata:
            labels: {app: keycloak}
          spec:
            containers:
            - name: keycloak
              image: registry.example/keycloak:26.2.5
              ports:
              - {name: http, containerPort: 8080}
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: postgres}
      spec:
        replicas: 1
        selector:
          matchLabels: {app: postgres}
        template:
          metadata:
            labels: {app: postgres}
          spec:
            containers:
            - name: postgres
              image: registry.example/postgres:17
              ports:
              - {containerPort: 5432}
      ---
      apiVersion: v1
      kind: Service
      metadata: {name: postgres}
      spec:
        selector: {app: postgres}
        ports:
        - {name: http, port: 5432, targetPort: 5432}
  rules: [missing-input]
  shows: [StatefulSet]
stateful-set-through-sed:
  scenario: a manifest whose app is a StatefulSet is rejected, and the error names the kind but prints no values
  source: choose-your-own-story/story-api, k8s/install.sh
  with:
    image: ""
    manifest: k8s/rendered.yml
  files:
    k8s/rendered.yml: |
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        type: NodePort
        selector: {app: web}
        ports:
        - {name: http, port: 80, targetPort: 3000}
      ---
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: web}
      spec:
        replicas: 1
        selector:
          matchLabels: {app: web}
        template:
          metadata:
            labels: {app: web}
          spec:
            containers:
            - name: web
              image: ghcr.io/acme/web:2
              ports:
              - {containerPort: 80}
              env:
              - {name: SECRET, value: made-up-9921}
        serviceName: web
      ---
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata:
        name: web
        annotations: {kubernetes.io/ingress.class: nginx, cert-manager.io/cluster-issuer: live}
      spec:
        tls:
        - hosts: [shop.example]
          secretName: web-tls
        rules:
        - host: shop.example
          http:
            paths:
            - path: /
              pathType: Prefix
              backend:
                service:
                  name: web
                  port: {number: 80}
  rules: [manifest-deployment-not-found]
  shows: [StatefulSet]
  hides: [made-up-9921]
strategy-basic-kept:
  scenario: "k8s-deploy's `strategy: basic` is rejected, and the error lists the valid strategies"
  source: https://github.com/Azure/k8s-deploy/issues/447
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    namespace: shop
    metrics: |
      - preset: auto
    manifest: k8s/app.yaml
    strategy: basic
    ready-timeout: 2m
  files:
    k8s/app.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - name: web
              image: registry.example/web
              ports:
              - containerPort: 8080
  rules: [unknown-value]
  shows: [strategy, canary]
tag-with-exponent:
  scenario: a numeric commit tag that Helm rendered in scientific notation is rejected, and the error shows the tag
  source: https://github.com/helm/helm/issues/5768
  with:
    image: ""
    prometheus: "{{store}}"
    manifest: rendered.yaml
    deployment: shop-web
    namespace: shop
    metrics: |
      - preset: auto
  files:
    rendered.yaml: |
      ---
      # Source: web/templates/service.yaml
      apiVersion: v1
      kind: Service
      metadata:
        name: shop-web
      spec:
        selector:
          app.kubernetes.io/name: web
          app.kubernetes.io/instance: shop
        ports:
        - name: http
          port: 80
          targetPort: http
      ---
      # Source: web/templates/deployment.yaml
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: shop-web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app.kubernetes.io/name: web
            app.kubernetes.io/instance: shop
        template:
          metadata:
            labels:
              app.kubernetes.io/name: web
              app.kubernetes.io/instance: shop
          spec:
            containers:
            - name: web
              image: registry.example/web:7.1340926e+07
              ports:
              - name: http
                containerPort: 8080
  rules: [invalid-manifest]
  shows: ["7.1340926e+07"]
template-of-a-chart:
  scenario: an unrendered Helm template as `manifest` is rejected, and the error suggests `helm template`
  source: https://github.com/helm/helm/blob/main/pkg/chartutil/create.go
  with:
    image: ""
    manifest: chart/templates/deployment.yaml
  files:
    chart/templates/deployment.yaml: "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: {{ include \"web.fullname\" . }}\n  labels:\n    {{- include \"web.labels\" . | nindent 4 }}\nspec:\n  {{- if not .Values.autoscaling.enabled }}\n  replicas: {{ .Values.replicaCount }}\n  {{- end }}\n"
  rules: [invalid-yaml]
  shows: [helm template]
token-between-hashes:
  scenario: a manifest image with the unreplaced token `#{IMAGE_TAG}#` is rejected as a placeholder
  source: https://github.com/cschleiden/replace-tokens/issues/32
  with:
    image: ""
    prometheus: "{{store}}"
    manifest: k8s/web.yaml
    metrics: |
      - preset: auto
  files:
    k8s/web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
              - name: web
                image: ghcr.io/acme/web:#{IMAGE_TAG}#
                ports:
                  - name: http
                    containerPort: 8080
  rules: [invalid-manifest]
values-as-manifest:
  scenario: a Helm values file as `manifest` is rejected, and the error suggests `helm`
  source: https://github.com/Azure/azure-dev/issues/3499
  with:
    manifest: chart/values.yaml
  files:
    chart/values.yaml: |
      replicaCount: 2
      image:
        repository: ghcr.io/acme/web
        tag: "1"
      service:
        port: 80
  rules: [invalid-yaml]
  shows: ["`helm`"]
variable-in-a-path:
  scenario: a shell variable in the `manifest` path is rejected, and the error suggests a workflow expression
  source: https://github.com/Azure/k8s-deploy/issues/278
  with:
    manifest: k8s/$STAGE/web.yaml
  rules: [invalid-manifest]
  shows: ["${{ env.STAGE }}"]
variable-without-its-dash:
  scenario: an env entry without its dash, which would overwrite the previous entry, is rejected
  source: https://github.com/kubernetes-retired/dashboard/issues/1603
  with:
    image: ""
    prometheus: "{{store}}"
    manifest: k8s/web.yaml
    metrics: |
      - preset: auto
  files:
    k8s/web.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
              - name: web
                image: ghcr.io/acme/web:2
                ports:
                  - name: http
                    containerPort: 8080
                env:
                  - name: DB_HOST
                    value: db
                    name: DB_NAME
                    value: orders
  rules: [invalid-yaml]
  shows: ["`- `"]
variables-in-the-manifest:
  scenario: a manifest with unsubstituted variables is rejected, and the error suggests `envsubst`
  source: https://github.com/devth/helm-docker/pull/34
  with:
    manifest: deployment.tpl.yaml
  files:
    deployment.tpl.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: $CI_PROJECT_NAME }
      spec:
        replicas: 1
        selector: { matchLabels: { app: $CI_PROJECT_NAME } }
        template:
          metadata: { labels: { app: $CI_PROJECT_NAME } }
          spec: { containers: [{ name: web, image: $REGISTRY_IMAGE_COMMIT }] }
  rules: [manifest-deployment-not-found]
  shows: [envsubst]
version-of-a-job-not-needed:
  scenario: an image with an empty tag, because `needs` omits the job that outputs the version, is rejected
  source: https://github.com/Azure/k8s-deploy/issues/284
  with:
    prometheus: "{{store}}"
    image: |
      registry.example/web:
    namespace: shop
    metrics: |
      - preset: auto
    manifest: k8s/app.yaml
  files:
    k8s/app.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 2
        selector:
          matchLabels:
            app: web
        template:
          metadata:
            labels:
              app: web
          spec:
            containers:
            - name: web
              image: registry.example/web:latest
              ports:
              - containerPort: 8080
  rules: [invalid-image]
  shows: [image, tag]
