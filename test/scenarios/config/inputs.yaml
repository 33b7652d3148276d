analysis-of-flagger-in-the-file:
  scenario: the step and the greatest weight of Flagger in the config file are told the key that they are here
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
  shows: [stepWeight, maxWeight, "`weights: "]
analysis-template-as-job:
  scenario: an AnalysisTemplate with a Job in it, named as the Job of a check, is refused with its kind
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
  scenario: the ARN of a repository of ECR in place of its address is refused
  source: https://github.com/slalom/dataops-infra/pull/96
  with:
    prometheus: "{{store}}"
    image: arn:aws:ecr:eu-west-1:111122223333:repository/web:2
    metrics: |
      - preset: auto
  rules: [invalid-image]
  shows: [image]
array-of-weights:
  scenario: the word that GitHub makes of a list is no weight, and is told what makes one of it
  source: https://docs.github.com/actions/reference/workflows-and-actions/expressions
  with:
    weights: Array
  rules: [invalid-type]
  shows: [toJSON]
branch-as-namespace:
  scenario: a branch with a slash is no namespace, and is refused with what a name may have
  source: https://github.com/chainflip-io/chainflip-backend/issues/403
  with:
    prometheus: "{{store}}"
    namespace: release/next
  rules: [invalid-name]
  shows: [namespace, release/next]
buffer-in-bare-minutes:
  scenario: the minutes of a switch buffer, given without a unit, are refused with how to write minutes
  source: https://github.com/Azure/k8s-deploy/pull/47
  with:
    strategy: blue-green
    keep-stable: "15"
  rules: [invalid-duration]
  shows: [keep-stable, 15m]
canary-percentage:
  scenario: an input for the share, however it is called, is told the one that it is here
  source: https://github.com/imran-siddique/agent-sre
  with:
    canary-percentage: '10'
  env:
    GITHUB_ACTION_REPOSITORY: acme/canary-rollout
    GITHUB_WORKFLOW_REF: acme/checkout/.github/workflows/release.yml@refs/heads/main
  files:
    .github/workflows/release.yml: |
      jobs:
        release:
          steps:
            - uses: acme/canary-rollout@v1
              with: { canary-percentage: '10' }
  rules: [unknown-input]
  shows: ["`weights`"]
checkbox-for-the-mode:
  scenario: a ticked checkbox for a dry run is told the word that asks for one
  source: https://github.com/jdx/aube/pull/586
  with:
    mode: "true"
  rules: [unknown-value]
  shows: [dry-run]
checkbox-in-place-of-a-command:
  scenario: a checkbox that is not ticked gives the word false, and is told what can stand there
  source: https://github.com/actions/runner/issues/1483
  with:
    command: "false"
  rules: [unknown-value]
  shows: [plan]
cluster-by-its-arn:
  scenario: the name of a cluster as AWS has it is refused with what a name has
  source: https://docs.aws.amazon.com/cli/latest/reference/eks/update-kubeconfig.html
  with:
    cluster-name: arn:aws:eks:eu-west-1:123456789012:cluster/prod
  rules: [invalid-input]
  shows: [cluster-name]
cohort-by-id-pattern:
  scenario: a pattern for the IDs of chosen users is refused, because as an exact value it would choose nobody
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
  scenario: two values of one header for chosen users are refused, and neither is dropped in silence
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
  scenario: a config file that is not there is missed with the step that brings it
  source: https://github.com/actions/checkout
  with:
    config: .github/canary.prod.yml
  rules: [invalid-config-file]
curl-as-a-check:
  scenario: the curl of a smoke test is told the path that it is here
  source: https://github.com/fluxcd/flagger/issues/247
  with:
    checks: curl -sf http://web-canary.shop/healthz
  rules: [invalid-check]
  shows: ["`/healthz`"]
  hides: [/curl]
deployment-config:
  scenario: a DeploymentConfig of OpenShift is no Deployment
  source: https://github.com/kubernetes/kompose/issues/264
  with:
    deployment: dc/web
  rules: [unsupported-workload-kind]
  shows: [DeploymentConfig]
deployment-with-an-underscore:
  scenario: the name of a project with an underscore, as the Deployment, is told the name that it can have
  source: https://github.com/erickgnavar/k8s-update-deployment-image (README.md)
  with:
    prometheus: "{{store}}"
    deployment: shop_web
    metrics: |
      - preset: auto
  rules: [invalid-name]
  shows: [shop_web, deployment]
deployments-in-braces:
  scenario: two Deployments in the braces of a shell are no name
  source: https://github.com/kubernetes/kubectl/issues/554
  with:
    prometheus: "{{store}}"
    deployment: "deployment/{web,api}"
    metrics: |
      - preset: auto
  rules: [invalid-name]
  shows: ["{web,api}"]
duration-of-a-step:
  scenario: a step with a duration is told the key that it is here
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
  scenario: the steps 5 and 100 of a Rollout without a router, where 100 means the promotion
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
  scenario: the names that inputs have in Azure/k8s-deploy are refused with those that they have here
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
insecure-store:
  scenario: a wish to leave certificates unchecked is told how to check them
  source: https://github.com/argoproj/argo-rollouts/issues/2913
  with:
    metrics: |
      - preset: auto
    insecure: 'true'
    prometheus: '{{store}}'
  env:
    GITHUB_ACTION_REPOSITORY: acme/canary-rollout
    GITHUB_WORKFLOW_REF: acme/checkout/.github/workflows/release.yml@refs/heads/main
  files:
    .github/workflows/release.yml: |
      jobs:
        release:
          steps:
            - uses: acme/canary-rollout@v1
              with: { insecure: 'true' }
  rules: [unknown-input]
  shows: [prometheus-ca]
kind-of-the-route-typo:
  scenario: a typo in the kind of the route names the one that is near
  source: docs/routers/README.md
  with:
    route: htttproute/web
  rules: [invalid-route]
  shows: ["`httproute`"]
kube-config-base64-input:
  scenario: the input in which another action takes the kubeconfig is told its name here, and is not shown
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
  shows: ["`kubeconfig`"]
  hides: [YXBpVmVyc2lvbjog]
kubeconfig-in-the-config-input:
  scenario: a kubeconfig in config, where a kubectl action takes it, is told its input and is not shown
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
  scenario: a repository that the shell was to put in lower case is refused as a variable, and not split at its commas
  source: https://github.com/ASFHyP3/hyp3-autorift/pull/60
  with:
    prometheus: "{{store}}"
    image: ghcr.io/${GITHUB_REPOSITORY,,}:0.4.2
  rules: [invalid-image]
match-as-istio-writes-it:
  scenario: a match in the form of Istio is refused with the line that it is here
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
  scenario: a mirror that is switched on with true is told that it takes a share
  source: https://github.com/fluxcd/flagger/issues/487
  with:
    image: registry.example/web:2
    route: virtualservice/web
    mirror: 'true'
    allow: repeated-requests
  rules: [invalid-mirror]
  shows: [mirror, "%"]
namespace-with-its-flag:
  scenario: a namespace that still has the flag of kubectl before it is refused with its name
  source: https://github.com/gravitee-io/gravitee-kubernetes-operator/pull/361
  with:
    prometheus: "{{store}}"
    metrics: |
      - preset: auto
    namespace: "-n shop"
  rules: [invalid-name]
  shows: [namespace, shop]
pattern-for-a-cohort:
  scenario: a regular expression for the header of chosen users would choose nobody, and is refused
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
pause-in-a-step:
  scenario: a step with the pause of Argo Rollouts is told the key that holds a weight
  source: https://github.com/argoproj/argo-rollouts/issues/163
  with:
    weights: ""
    interval: ""
    steps: |
      - { weight: 20, pause: 5m }
      - { weight: 50, pause: 5m }
  rules: [invalid-steps]
  shows: [interval]
percentage-of-k8s-deploy:
  scenario: inputs of Azure/k8s-deploy are refused with those that take their place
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
  shows: ["`percentage`", "`weights`"]
private-cluster-of-aks:
  scenario: the inputs by which k8s-deploy reaches a private cluster are refused with what the runner needs here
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
  shows: [private-cluster, API server]
reject-as-a-command:
  scenario: the reject of k8s-deploy is told the command that it is here
  source: Azure/k8s-deploy, README.md
  with:
    image: ""
    namespace: shop
    command: reject
  rules: [unknown-value]
  shows: [abort]
rollback-with-an-image:
  scenario: a rollback to a certain image is refused with the command that releases it
  source: .github/workflows/manual-release.yml
  with:
    command: rollback
  rules: [conflicting-inputs]
  shows: ["`image`"]
route-method-as-the-strategy:
  scenario: the route method of k8s-deploy in place of a strategy is told the strategies
  source: https://github.com/Azure/k8s-deploy/issues/60
  with:
    strategy: ingress
  rules: [unknown-value]
  shows: [blue-green]
route-without-kind:
  scenario: a route without its kind is refused with how to write it
  source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/issues/33
  with:
    route: web
  rules: [invalid-route]
  shows: [httproute/web]
seconds-without-a-unit:
  scenario: a deadline in seconds, as a Deployment has it, is refused with its unit
  source: https://github.com/fluxcd/flagger/issues/1247
  with:
    ready-timeout: 60
  rules: [invalid-duration]
  shows: [60s]
shell-variables:
  scenario: variables of a shell in an input are refused with how a workflow writes them
  source: https://github.com/Azure/k8s-deploy/issues/322
  with:
    image: $ACR_URL/web:${GITHUB_SHA}
  rules: [invalid-image]
  shows: ["${{"]
stateful-set-by-its-kind:
  scenario: a StatefulSet that is named with its kind is told that Deployments are released
  source: https://github.com/nytimes/drone-gke/pull/125
  with:
    prometheus: "{{store}}"
    deployment: statefulset/cache
    metrics: |
      - preset: auto
  rules: [unsupported-workload-kind]
  shows: [StatefulSet, Deployment]
step-seconds-without-unit:
  scenario: steps whose times are bare seconds, as a Rollout has them, are told the unit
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
  scenario: a step that gives the canary a number of pods is told the keys of a step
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
  scenario: the steps of a Rollout are refused with this action's keys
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
  rules: [invalid-steps, invalid-type]
  shows: ["`weight`", "`interval`"]
team-as-approver:
  scenario: a team cannot approve, and its members can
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
three-pauses-at-one-weight:
  scenario: three pauses at one weight are refused with the one step that they make
  source: https://github.com/argoproj/argo-rollouts/issues/3015
  with:
    prometheus: "{{store}}"
    weights: ""
    interval: ""
    steps: |
      - { weight: 20, interval: 50s }
      - { weight: 20, interval: 40s }
      - { weight: 20, interval: 40s }
    metrics: |
      - preset: auto
  rules: [invalid-steps]
  shows: ["{ weight: 20, interval: 2m10s }"]
timeout-of-kubectl:
  scenario: the five minutes of kubectl rollout status are too few for the usual steps
  source: kubectl rollout status --timeout
  with:
    timeout: 5m
    weights: ''
    interval: ''
  rules: [conflicting-inputs]
  shows: [ready-timeout]
token-of-github-and-a-container:
  scenario: the inputs of an action that records deployments are told their names here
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
  shows: [github-token, container]
  hides: [ghs_0123456789]
two-deployments:
  scenario: two Deployments in one step are refused with how to release both
  source: https://github.com/Azure/k8s-deploy/issues/315
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    deployment: |
      frontend
      backend
  rules: [invalid-name]
weight-zero-for-tests:
  scenario: a first step without traffic, for tests, is refused with the inputs that test before the first user
  source: https://github.com/argoproj/argo-rollouts/issues/556
  with:
    prometheus: "{{store}}"
    weights: 0, 10, 20, 30
  rules: [invalid-steps]
  shows: [checks, preview]
weights-longer-than-the-time:
  scenario: weights that take longer than the whole may are refused with both times
  source: https://docs.flagger.app/usage/how-it-works
  with:
    weights: 5, 20, 50
    interval: 10m
    timeout: 20m
  rules: [conflicting-inputs]
  shows: [30m, 20m]
