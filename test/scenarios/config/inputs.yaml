analysis-of-flagger-in-the-file:
  scenario: Flagger's `stepWeight` and `maxWeight` in the config file are rejected, and the error points to `migrate`
  source: https://github.com/fluxcd/flagger/issues/997
  with:
    prometheus: "{{store}}"
    metrics: |
      - preset: auto
  files:
    .github/canary.yml: |
      interval: 1m
      stepWeight: 20
      maxWeight: 50
  rules: [invalid-config-key]
  shows: [stepWeight, maxWeight, "`migrate`"]
analysis-template-as-job:
  scenario: an Argo Rollouts AnalysisTemplate as the `job` of a check is rejected, and the error names its kind
  source: https://github.com/argoproj/argo-rollouts/issues/774
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    strategy: blue-green
    keep-stable: 30s
    checks: |
      - job: k8s/smoke.yaml
        at: start
    metrics: |
      - preset: auto
  files:
    k8s/smoke.yaml: |
      apiVersion: argoproj.io/v1alpha1
      kind: AnalysisTemplate
      metadata:
        name: smoke
      spec:
        metrics:
          - name: smoke
            provider:
              job:
                spec:
                  backoffLimit: 0
                  template:
                    spec:
                      restartPolicy: Never
                      containers: [{ name: smoke, image: "registry.example/smoke:1" }]
  rules: [invalid-check]
  shows: [k8s/smoke.yaml, AnalysisTemplate]
arn-of-a-repository:
  scenario: an ECR repository ARN as `image` is rejected
  source: https://github.com/slalom/dataops-infra/pull/96
  with:
    prometheus: "{{store}}"
    image: arn:aws:ecr:eu-west-1:111122223333:repository/web:2
    metrics: |
      - preset: auto
  rules: [invalid-image]
  shows: [image]
array-of-weights:
  scenario: "`weights: Array`, which is how GitHub renders a list, is rejected, and the error suggests `join`"
  source: https://docs.github.com/actions/reference/workflows-and-actions/expressions
  with:
    weights: Array
  rules: [invalid-type]
  shows: [join(]
branch-as-namespace:
  scenario: a branch name with a slash as `namespace` is rejected, and the error lists the valid characters
  source: https://github.com/chainflip-io/chainflip-backend/issues/403
  with:
    prometheus: "{{store}}"
    namespace: release/next
  rules: [invalid-name]
  shows: [namespace, release/next]
buffer-in-bare-minutes:
  scenario: "`keep-stable: 15` without a unit is rejected, and the error suggests `15m`"
  source: https://github.com/Azure/k8s-deploy/pull/47
  with:
    strategy: blue-green
    keep-stable: "15"
  rules: [invalid-duration]
  shows: [keep-stable, 15m]
checkbox-for-the-mode:
  scenario: "`mode: true` from a ticked checkbox is rejected, and the error suggests `dry-run`"
  source: https://github.com/jdx/aube/pull/586
  with:
    mode: "true"
  rules: [unknown-value]
  shows: [dry-run]
checkbox-in-place-of-a-command:
  scenario: "`command: false` from an unticked checkbox is rejected, and the error lists the commands"
  source: https://github.com/actions/runner/issues/1483
  with:
    command: "false"
  rules: [unknown-value]
  shows: [plan]
cluster-by-its-arn:
  scenario: an EKS cluster ARN as `cluster-name` is rejected, and the error lists the valid characters
  source: https://docs.aws.amazon.com/cli/latest/reference/eks/update-kubeconfig.html
  with:
    cluster-name: arn:aws:eks:eu-west-1:123456789012:cluster/prod
  rules: [invalid-input]
  shows: [cluster-name]
cohort-by-id-pattern:
  scenario: a regular expression for user IDs in `match` is rejected, because header values are matched exactly
  source: https://github.com/fluxcd/flagger/issues/901
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    match: header x-user-id=^[0-3]
    match-for: 10s
    weights: 20, 50
    metrics: |
      - preset: auto
  rules: [invalid-traffic-match]
  shows: [match]
cohort-two-header-values:
  scenario: two values for one header in `match` are rejected instead of one being dropped silently
  source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/issues/215
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    match: |
      header x-group=staff
      header x-group=beta
    metrics: |
      - preset: auto
  rules: [invalid-traffic-match]
  shows: [match]
config-without-a-checkout:
  scenario: a missing config file is rejected, with a hint to check out the repository first
  source: https://github.com/actions/checkout
  with:
    config: .github/canary.prod.yml
  rules: [invalid-config-file]
curl-as-a-check:
  scenario: a curl command in `checks` is rejected, and the error shows the form of a path
  source: https://github.com/fluxcd/flagger/issues/247
  with:
    checks: curl -sf http://web-canary.shop/healthz
  rules: [invalid-check]
  shows: ["`/healthz`"]
  hides: [/curl]
deployment-config:
  scenario: an OpenShift DeploymentConfig as `deployment` is rejected as an unsupported kind
  source: https://github.com/kubernetes/kompose/issues/264
  with:
    deployment: dc/web
  rules: [unsupported-workload-kind]
  shows: [DeploymentConfig]
deployment-with-an-underscore:
  scenario: a Deployment name with an underscore is rejected, and the error lists the valid characters
  source: https://github.com/erickgnavar/k8s-update-deployment-image (README.md)
  with:
    prometheus: "{{store}}"
    deployment: shop_web
    metrics: |
      - preset: auto
  rules: [invalid-name]
  shows: [shop_web, deployment]
deployments-in-braces:
  scenario: shell brace expansion in `deployment`, such as `{web,api}`, is rejected as an invalid name
  source: https://github.com/kubernetes/kubectl/issues/554
  with:
    prometheus: "{{store}}"
    deployment: "deployment/{web,api}"
    metrics: |
      - preset: auto
  rules: [invalid-name]
  shows: ["{web,api}"]
duration-of-a-step:
  scenario: a step with the key `duration` is rejected, and the error lists `interval`
  source: https://github.com/argoproj/argo-rollouts/issues/1713
  with:
    prometheus: "{{store}}"
    weights: ''
    interval: ''
    steps: |
      - weight: 10
        duration: 600s
      - weight: 40
        duration: 600s
  rules: [invalid-steps]
  shows: [duration, "`interval`"]
five-then-hundred-by-pods:
  scenario: "a weight of 100, copied from an Argo Rollout, is rejected with `route: replicas`"
  source: https://github.com/argoproj/argo-rollouts/issues/1966
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    route: replicas
    weights: 5, 100
    interval: 20s
    metrics: |
      - preset: auto
  rules: [invalid-steps]
  shows: [weights, "100"]
inputs-of-k8s-deploy:
  scenario: the Azure/k8s-deploy inputs `images` and `manifests` are rejected, and the errors suggest the right names
  source: https://github.com/Azure/k8s-deploy/issues/30
  with:
    image: ""
    manifests: deploy/deployment.yaml
    images: ghcr.io/acme/web:2
  env:
    GITHUB_ACTION_REPOSITORY: acme/canary-rollout
    GITHUB_WORKFLOW_REF: acme/checkout/.github/workflows/release.yml@refs/heads/main
  files:
    .github/workflows/release.yml: |
      jobs:
        release:
          steps:
            - uses: acme/canary-rollout@v1
              with: { manifests: deploy/deployment.yaml, images: "ghcr.io/acme/web:2" }
  rules: [missing-input, unknown-input]
  shows: ["`images`", "`manifests`"]
kind-of-the-route-typo:
  scenario: a typo in the route kind is rejected, and the error suggests the closest kind
  source: docs/routers/README.md
  with:
    route: htttproute/web
  rules: [invalid-route]
  shows: ["`httproute`"]
kube-config-base64-input:
  scenario: the input `kube-config-base64` is rejected without printing its value
  source: https://github.com/Vasio-NL/custom-k8s-deploy-action (README.md)
  with:
    kube-config-base64: "YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCg=="
  env:
    GITHUB_ACTION_REPOSITORY: acme/canary-rollout
    GITHUB_WORKFLOW_REF: acme/checkout/.github/workflows/release.yml@refs/heads/main
  files:
    .github/workflows/release.yml: |
      jobs:
        release:
          steps:
            - uses: acme/canary-rollout@v1
              with: { kube-config-base64: "YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCg==" }
  rules: [unknown-input]
  shows: ["`kube-config-base64`"]
  hides: [YXBpVmVyc2lvbjog]
kubeconfig-in-the-config-input:
  scenario: a kubeconfig passed as `config` is rejected without being printed, and the error suggests `kubeconfig`
  source: steebchen/kubectl, README.md
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    namespace: shop
    metrics: |
      - preset: auto
    config: YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCmNsdXN0ZXJzOgotIG5hbWU6IHByb2QKICBjbHVzdGVyOgogICAgc2VydmVyOiBodHRwczovL2NsdXN0ZXIuZXhhbXBsZQogICAgaW5zZWN1cmUtc2tpcC10bHMtdmVyaWZ5OiB0cnVlCnVzZXJzOgotIG5hbWU6IGRlcGxveQogIHVzZXI6CiAgICB0b2tlbjogbWFkZS11cC10b2tlbi0wMTIzNDU2Nzg5CmNvbnRleHRzOgotIG5hbWU6IHByb2QKICBjb250ZXh0OgogICAgY2x1c3RlcjogcHJvZAogICAgdXNlcjogZGVwbG95CmN1cnJlbnQtY29udGV4dDogcHJvZAo=
  rules: [invalid-config-file]
  shows: [kubeconfig]
  hides: [YXBpVmVyc2lvbjogdjEKa2luZDogQ29uZmlnCmNs, cGxveQogIHVzZXI6CiAgICB0b2tlbjogbWFkZS11, made-up-token-0123456789]
lower-case-by-the-shell:
  scenario: "`${GITHUB_REPOSITORY,,}` in `image` is rejected as a shell variable, and is not split at its commas"
  source: https://github.com/ASFHyP3/hyp3-autorift/pull/60
  with:
    prometheus: "{{store}}"
    image: ghcr.io/${GITHUB_REPOSITORY,,}:0.4.2
  rules: [invalid-image]
match-as-istio-writes-it:
  scenario: "`match` in Istio's YAML syntax is rejected, and the error shows the one-line syntax"
  source: https://github.com/fluxcd/flagger/issues/517
  with:
    image: registry.example/web:2
    route: virtualservice/web
    match: |
      - headers:
          x-group:
            exact: "early"
  rules: [invalid-traffic-match]
  shows: [match, x-group]
mirror-switched-on:
  scenario: "`mirror: true` is rejected, and the error asks for a percentage"
  source: https://github.com/fluxcd/flagger/issues/487
  with:
    image: registry.example/web:2
    route: virtualservice/web
    mirror: 'true'
    allow: repeated-requests
  rules: [invalid-mirror]
  shows: [mirror, "%"]
namespace-with-its-flag:
  scenario: "`namespace: -n shop`, which includes the kubectl flag, is rejected as an invalid name"
  source: https://github.com/gravitee-io/gravitee-kubernetes-operator/pull/361
  with:
    prometheus: "{{store}}"
    metrics: |
      - preset: auto
    namespace: "-n shop"
  rules: [invalid-name]
  shows: [namespace, shop]
pattern-for-a-cohort:
  scenario: a regular expression as the header value in `match` is rejected, because it would match no user
  source: https://github.com/fluxcd/flagger/pull/546
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    route: nginx/web
    match: header x-user=.*staff.*
    allow: counted-preview
    metrics: |
      - preset: auto
  rules: [invalid-traffic-match]
  shows: [match]
percentage-of-k8s-deploy:
  scenario: the Azure/k8s-deploy input `percentage` is rejected, and the error points to `migrate`
  source: https://github.com/Azure/k8s-deploy/issues/101
  with:
    strategy: canary
    percentage: 20
  env:
    GITHUB_ACTION_REPOSITORY: acme/canary-rollout
    GITHUB_WORKFLOW_REF: acme/checkout/.github/workflows/release.yml@refs/heads/main
  files:
    .github/workflows/release.yml: |
      jobs:
        release:
          steps:
            - uses: acme/canary-rollout@v1
              with: { strategy: canary, percentage: 20 }
  rules: [unknown-input]
  shows: ["`percentage`", "`migrate`"]
private-cluster-of-aks:
  scenario: k8s-deploy's private cluster inputs are rejected, and the error points to `migrate`
  source: https://github.com/Azure/k8s-deploy/issues/322
  with:
    prometheus: "{{store}}"
    private-cluster: true
    resource-group: shop-prod
    name: shop-aks
  env:
    GITHUB_ACTION_REPOSITORY: acme/canary-rollout
    GITHUB_WORKFLOW_REF: acme/checkout/.github/workflows/release.yml@refs/heads/main
  files:
    .github/workflows/release.yml: |
      jobs:
        release:
          steps:
            - uses: acme/canary-rollout@v1
              with: { private-cluster: true, resource-group: shop-prod, name: shop-aks }
  rules: [unknown-input]
  shows: [private-cluster, "`migrate`"]
reject-as-a-command:
  scenario: k8s-deploy's `reject` as `command` is rejected, and the error suggests `abort`
  source: Azure/k8s-deploy, README.md
  with:
    image: ""
    namespace: shop
    command: reject
  rules: [unknown-value]
  shows: [abort]
rollback-with-an-image:
  scenario: "`command: rollback` with an `image` is rejected, and the error suggests `run`"
  source: .github/workflows/manual-release.yml
  with:
    command: rollback
  rules: [conflicting-inputs]
  shows: ["`image`"]
route-method-as-the-strategy:
  scenario: k8s-deploy's route method `ingress` as `strategy` is rejected, and the error lists the strategies
  source: https://github.com/Azure/k8s-deploy/issues/60
  with:
    strategy: ingress
  rules: [unknown-value]
  shows: [blue-green]
route-without-kind:
  scenario: a `route` without a kind is rejected, and the error suggests `httproute/web`
  source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/issues/33
  with:
    route: web
  rules: [invalid-route]
  shows: [httproute/web]
seconds-without-a-unit:
  scenario: "`ready-timeout: 60` without a unit is rejected, and the error suggests `60s`"
  source: https://github.com/fluxcd/flagger/issues/1247
  with:
    ready-timeout: 60
  rules: [invalid-duration]
  shows: [60s]
shell-variables:
  scenario: shell variables in `image` are rejected, and the error suggests a workflow expression
  source: https://github.com/Azure/k8s-deploy/issues/322
  with:
    image: $ACR_URL/web:${GITHUB_SHA}
  rules: [invalid-image]
  shows: ["${{"]
stateful-set-by-its-kind:
  scenario: "`deployment: statefulset/cache` is rejected, because only Deployments can be rolled out"
  source: https://github.com/nytimes/drone-gke/pull/125
  with:
    prometheus: "{{store}}"
    deployment: statefulset/cache
    metrics: |
      - preset: auto
  rules: [unsupported-workload-kind]
  shows: [StatefulSet, Deployment]
step-seconds-without-unit:
  scenario: step intervals in bare seconds, as in an Argo Rollout, are rejected, and the error suggests a unit
  source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/pull/31
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    weights: ""
    interval: ""
    steps: |
      - { weight: 20, interval: 10 }
      - { weight: 40, interval: 20 }
      - { weight: 60, interval: 5 }
      - { weight: 80 }
    metrics: |
      - preset: auto
  rules: [invalid-type]
  shows: [interval, 10s]
step-that-scales-the-canary:
  scenario: a step with the key `replicas` is rejected, and the error lists the valid keys
  source: https://github.com/argoproj/argo-rollouts/issues/4424
  with:
    prometheus: "{{store}}"
    promote-at: last-step
    steps: |
      - { weight: 10, replicas: 2, approval: true }
      - { weight: 50, interval: 1m }
    metrics: |
      - preset: auto
  rules: [invalid-steps]
  shows: ["`replicas`", "`approval`"]
steps-of-argo:
  scenario: steps in Argo Rollouts syntax are rejected, and one error points to `migrate`
  source: https://github.com/deployah-dev/deployah/issues/34
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    steps: |
      - setWeight: 10
      - pause: { duration: 5m }
      - setWeight: 50
      - pause: {}
    metrics: |
      - preset: auto
  rules: [invalid-steps]
  shows: ["`migrate`"]
team-as-approver:
  scenario: a GitHub team in `approvers` is rejected, and the error suggests listing its members
  source: https://github.com/trstringer/manual-approval/issues/101
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    approvers: octocat,acme/release-managers
    steps: |
      - { weight: 20, interval: 3s, approval: true }
    metrics: |
      - preset: auto
  rules: [invalid-input, invalid-steps]
timeout-of-kubectl:
  scenario: "`timeout: 5m` is rejected as too short for the default steps, and the error suggests `ready-timeout`"
  source: kubectl rollout status --timeout
  with:
    timeout: 5m
    weights: ''
    interval: ''
  rules: [conflicting-inputs]
  shows: [ready-timeout]
token-of-github-and-a-container:
  scenario: the unknown inputs `token` and `container` are rejected, and the token is not printed
  source: the README of a public action called Deploy to Kubernetes, whose token is that of GitHub
  with:
    prometheus: "{{store}}"
    container: web
    token: ghs_0123456789abcdefghijklmnopqrstuvwxyz
  env:
    GITHUB_ACTION_REPOSITORY: acme/canary-rollout
    GITHUB_WORKFLOW_REF: acme/checkout/.github/workflows/release.yml@refs/heads/main
  files:
    .github/workflows/release.yml: |
      jobs:
        release:
          steps:
            - uses: acme/canary-rollout@v1
              with: { container: web, token: ghs_0123456789abcdefghijklmnopqrstuvwxyz }
  rules: [unknown-input]
  shows: ["`token`", "`container`"]
  hides: [ghs_0123456789]
two-deployments:
  scenario: two names in `deployment` are rejected, and the error suggests one job per Deployment
  source: https://github.com/Azure/k8s-deploy/issues/315
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    deployment: |
      frontend
      backend
  rules: [invalid-name]
weight-zero-for-tests:
  scenario: a first weight of 0 is rejected, and the error suggests `checks` or `preview` for testing
  source: https://github.com/argoproj/argo-rollouts/issues/556
  with:
    prometheus: "{{store}}"
    weights: 0, 10, 20, 30
  rules: [invalid-steps]
  shows: [checks, preview]
weights-longer-than-the-time:
  scenario: steps that take longer than `timeout` are rejected, and the error shows both durations
  source: https://docs.flagger.app/usage/how-it-works
  with:
    weights: 5, 20, 50
    interval: 10m
    timeout: 20m
  rules: [conflicting-inputs]
  shows: [30m, 20m]
