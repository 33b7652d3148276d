# Tests the `manifest` input. The results are in manifest.golden.txt.

Deployment among other objects:
  bare: true
  inputs:
    deployment: checkout
    namespace: shop
    manifest: k8s/checkout.yaml
    image: registry.example/checkout:2
  workspace:
    k8s/checkout.yaml: |
      # Source: shop/templates/configmap.yaml
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: checkout-config-7g2k}
      data: {LEVEL: info}
      ---
      # nothing was rendered here
      ---
      apiVersion: v1
      kind: Secret
      metadata: {name: checkout-keys, namespace: shop}
      stringData: {KEY: never-kept}
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: checkout
      spec:
        replicas: 4
        selector: {matchLabels: {app: checkout}}
        template:
          metadata: {labels: {app: checkout}}
          spec:
            containers:
              - name: app
                image: IMAGE
                env:
                  - {name: LEVEL, value: "1.10"}
            volumes:
              - name: config
                configMap: {name: checkout-config-7g2k, defaultMode: 0644}
      ---
      apiVersion: v1
      kind: List
      items:
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {name: worker}
          spec: {}
        - apiVersion: apps/v1
          kind: Deployment
          metadata: {name: checkout, namespace: other}
          spec: {}

JSON List without the image input:
  bare: true
  inputs:
    deployment: checkout
    config: .github/canary.yml
  file: |
    manifest: k8s/all.json
  workspace:
    k8s/all.json: |
      {"apiVersion": "v1", "kind": "List", "items": [{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "checkout", "namespace": "shop"},
        "spec": {"selector": {"matchLabels": {"app": "checkout"}}, "template": {"metadata": {"labels": {"app": "checkout"}},
          "spec": {"containers": [{"name": "app", "image": "registry.example/checkout:2"}, {"name": "proxy", "image": "registry.example/proxy:1"}]}}}}]}

errors in the selector, labels, images and env:
  bare: true
  inputs:
    deployment: checkout
    weights: 50, 20
    image: |
      prxy=registry.example/proxy:2
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      apiVersion: extensions/v1beta1
      kind: Deployment
      metadata:
        name: checkout
      spec:
        selector:
          matchLabels:
            app: checkout
            tier: web
        template:
          metadata:
            labels: {app: Checkout, version: 2}
          spec:
            initContainers:
              - name: migrate
                image: ${IMAGE}
            containers:
              - name: app
                image: registry.example/checkout:IMAGE_TAG
                env:
                  - name: PORT
                    value: 8080
                  - name: DEBUG
                    value: yes
              - name: proxy
                image: registry.example/Proxy:1
              - name: agent

prototype keys and workflow commands:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: checkout}
      spec:
        selector: {matchLabels: {app: checkout}}
        template:
          metadata: {labels: {app: checkout, __proto__: {a: b}}}
          spec:
            __proto__: {polluted: true}
            containers:
              - {name: app, image: "registry.example/checkout:1", env: [{name: "::error::x\n::add-mask::y", value: 1}]}

two containers and an unnamed image:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: checkout}
      spec:
        selector: {matchLabels: {app: checkout}}
        template:
          metadata: {labels: {app: checkout}}
          spec:
            containers:
              - {name: app, image: "registry.example/checkout:1"}
              - {name: proxy, image: "registry.example/proxy:1"}

missing file:
  inputs:
    manifest: k8s/checkout.yaml

path outside the workspace:
  inputs:
    manifest: ../checkout.yaml

file with only a comment:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: "# nothing"

invalid YAML:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: "a: [1"

aliases that expand beyond the size limit:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      a: &a [x, x, x, x, x, x, x, x, x, x]
      b: &b [*a, *a, *a, *a, *a, *a, *a, *a, *a, *a]
      c: &c [*b, *b, *b, *b, *b, *b, *b, *b, *b, *b]
      d: &d [*c, *c, *c, *c, *c, *c, *c, *c, *c, *c]
      e: [*d, *d, *d, *d, *d, *d, *d, *d, *d, *d]

alias that refers to itself:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      apiVersion: v1
      kind: ConfigMap
      metadata: &a {name: x, b: *a}

documents that are not Kubernetes objects:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      - just
      - a list
      ---
      kind: Deployment
      apiVersion: apps/v1
      metadata: {}

kustomization file:
  inputs:
    manifest: k8s/kustomization.yaml
  workspace:
    k8s/kustomization.yaml: |
      resources: [deployment.yaml]
      ---
      apiVersion: kustomize.config.k8s.io/v1beta1
      kind: Kustomization
      resources: [deployment.yaml]

Helm values file:
  inputs:
    manifest: values.yaml
  workspace:
    values.yaml: |
      replicaCount: 2
      image: { repository: ghcr.io/acme/web }

unrendered Helm template:
  inputs:
    manifest: templates/deployment.yaml
  workspace:
    templates/deployment.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: {{ .Release.Name }}
        labels: {{- include "labels" . | nindent 4 }}

unexpanded variable in the name:
  inputs: { manifest: deployment.tpl.yaml }
  workspace:
    deployment.tpl.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: $CI_PROJECT_NAME }

Deployment with a similar name:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: chekout}
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cart}

only other Deployments:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: frontend}

Deployment in another namespace:
  inputs:
    manifest: k8s/checkout.yaml
    namespace: shop
  workspace:
    k8s/checkout.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: checkout
        namespace: shop-eu

Deployment defined twice:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: checkout}
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: checkout}

Deployment in two namespaces:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: checkout, namespace: shop}
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: checkout, namespace: shop-eu}

StatefulSet with the name of the Deployment:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      apiVersion: v1
      kind: Service
      metadata: {name: checkout}
      ---
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: checkout}
      spec: {template: {}}

Knative Service with the name of the Deployment:
  inputs:
    manifest: k8s/checkout.yaml
  workspace:
    k8s/checkout.yaml: |
      apiVersion: serving.knative.dev/v1
      kind: Service
      metadata: {name: checkout}
      spec: {template: {spec: {containers: [{image: 'ghcr.io/acme/checkout:1'}]}}}

rollback with a manifest:
  bare: true
  inputs:
    command: rollback
    deployment: checkout
    manifest: k8s/checkout.yaml

rollback with a manifest in the config file:
  bare: true
  inputs:
    command: rollback
    deployment: checkout
  file: |
    manifest: k8s/checkout.yaml
