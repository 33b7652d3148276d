# Written by scripts/action.ts from src/config/inputs/inputs.ts and outputs.ts.
name: Canary Rollout
description: Canary releases on Kubernetes with metric analysis and automatic rollback, without installing a controller.
author: The Canary Rollout authors
branding:
  icon: trending-up
  color: green
inputs:
  image:
    description: The image to release.
    required: false
  deployment:
    description: The name of the stable Deployment, or `ksvc/NAME` for a Knative Service.
    required: false
  namespace:
    description: The namespace of the Deployment.
    required: false
  kubeconfig:
    description: The kubeconfig, as a path, as YAML or in base64.
    required: false
  prometheus:
    description: The URL of Prometheus or a compatible server.
    required: false
  metrics:
    description: The metrics that the canary must pass.
    required: false
  command:
    description: The operation to perform.
    required: false
    default: run
  manifest:
    description: A manifest whose Deployment has the new pod template.
    required: false
  helm:
    description: The arguments of your `helm upgrade`, to release the whole chart.
    required: false
  apply:
    description: Files, folders or kustomizations to release as a whole, as `kubectl apply` would.
    required: false
  followers:
    description: Workloads that get `image` after the promotion, by name or by label selector.
    required: false
  migrations:
    description: Jobs that must complete before the canary starts.
    required: false
  prune:
    description: "A label selector: applied objects that match it and are no longer in `apply` are deleted after the promotion."
    required: false
  config:
    description: The path of the config file in the workspace.
    required: false
  environment:
    description: The entry of `environments` in the config file to apply.
    required: false
  config-keys:
    description: The only keys that the config file may set, for use in reusable workflows.
    required: false
  from:
    description: The files, folders or globs that `migrate` reads.
    required: false
  weights:
    description: The percentage of traffic that the canary gets in each step.
    required: false
  interval:
    description: How long each step lasts.
    required: false
  steps:
    description: Steps with their own interval or manual approval, instead of `weights` and `interval`.
    required: false
  trickle:
    description: Whether the first step begins with about one request a second, until the canary is seen to answer.
    required: false
  route:
    description: The objects that split traffic, as `KIND/NAME`, or `replicas` or `selector` without a router.
    required: false
  service:
    description: The Service that selects the stable pods.
    required: false
  strategy:
    description: The rollout strategy.
    required: false
  keep-stable:
    description: How long the new version is analysed with all traffic, while the old one stays ready for instant rollback.
    required: false
  match:
    description: A header or cookie that selects users for the canary before the weighted steps.
    required: false
  match-for:
    description: How long only the users selected by `match` get the canary.
    required: false
  mirror:
    description: The share of requests to mirror to the canary (shadow traffic) before it gets users.
    required: false
  sticky:
    description: Keep each client on one version with a cookie (session affinity).
    required: false
  min-canary-replicas:
    description: The minimum number of canary pods at every weight.
    required: false
  canary-replicas:
    description: A fixed number of canary pods for all weights below 100.
    required: false
  promote-at:
    description: The point at which stable is updated.
    required: false
  mode:
    description: Whether metrics can trigger a rollback or are only reported.
    required: false
  skip-analysis:
    description: Whether to shift all traffic as soon as the pods are ready, for a fast rollback or a hotfix.
    required: false
  require-analysis:
    description: Whether to fail if a named Deployment is missing, or would change without analysis.
    required: false
  odds:
    description: How much evidence a rollback needs.
    required: false
  min-requests:
    description: The number of user requests that the canary must serve.
    required: false
  require-evidence:
    description: Promote only with 95% confidence that the canary's error rate is below this multiple of stable's.
    required: false
  ignore-first:
    description: The warm-up time during which a new pod's metrics are ignored.
    required: false
  prometheus-headers:
    description: HTTP headers for Prometheus.
    required: false
  prometheus-login:
    description: OIDC authentication for a managed Prometheus on AWS, Google Cloud or Azure.
    required: false
  prometheus-ca:
    description: CA certificates for Prometheus.
    required: false
  scrape:
    description: The pods' metrics endpoint, to scrape directly every second.
    required: false
  scrape-router:
    description: The router's metrics endpoint, to scrape directly.
    required: false
  store:
    description: A metrics provider that does not use PromQL, such as `datadog`, `cloudwatch` or `opensearch`.
    required: false
  store-url:
    description: The URL of that provider.
    required: false
  store-settings:
    description: "Provider settings, with one `name: value` per line."
    required: false
  store-headers:
    description: HTTP headers for that provider.
    required: false
  store-login:
    description: OIDC authentication for that provider, in the format of `prometheus-login`.
    required: false
  store-ca:
    description: CA certificates for that provider.
    required: false
  web:
    description: The base URL for web metrics, and the only one that gets `web-headers` and `web-ca`.
    required: false
  web-headers:
    description: HTTP headers for `web`.
    required: false
  web-ca:
    description: CA certificates for `web`.
    required: false
  checks:
    description: Smoke tests that the canary must pass before it gets traffic and at each step.
    required: false
  load:
    description: HTTP requests to send to both versions, to compare their errors, latency and body size.
    required: false
  load-headers:
    description: HTTP headers for `load`.
    required: false
  load-url:
    description: The users' address, to send `load` through the router.
    required: false
  preview:
    description: A header or cookie that routes testers to the canary throughout the rollout.
    required: false
  approvers:
    description: The GitHub users who may approve a step or `promote`.
    required: false
  self-approval:
    description: Whether the user who started the rollout may approve it.
    required: false
  approval-timeout:
    description: How long a step waits for approval before rolling back.
    required: false
  until:
    description: "Where the job ends: at the `verdict`, so that your own tool deploys, or paused at a weight or `promotion`."
    required: false
  hold:
    description: How long a rollout may stay paused before it is rolled back, and how long a failed canary is kept.
    required: false
  timeout:
    description: The time limit for the whole rollout.
    required: false
  ready-timeout:
    description: How long pods may take to become ready.
    required: false
  no-data-timeout:
    description: How long a step waits for missing metrics before rolling back.
    required: false
  drain:
    description: How long to drain the canary before removing it.
    required: false
  lock-wait:
    description: How long to wait for another rollout of the same Deployment to finish.
    required: false
  on-failure:
    description: Whether a failed canary is deleted, or kept without traffic for debugging until `hold` expires.
    required: false
  on-cancel:
    description: Whether cancelling the workflow run rolls back or leaves the rollout paused.
    required: false
  on-expired:
    description: Whether an orphaned rollout of the same image is resumed, or rolled back and restarted.
    required: false
  watchdog-image:
    description: The image for a watchdog Job that returns traffic to stable if the runner dies.
    required: false
  watchdog-service-account:
    description: The ServiceAccount of the watchdog Job.
    required: false
  watchdog-after:
    description: How long the runner may be unresponsive before the watchdog acts.
    required: false
  context:
    description: The kubeconfig context to use.
    required: false
  cluster-name:
    description: The cluster's name in reports.
    required: false
  clusters:
    description: Every `cluster-name` in this release, with one line per wave.
    required: false
  canary-deployment:
    description: An existing Deployment to use as the canary.
    required: false
  engine:
    description: Whether to release through Flagger, Argo Rollouts or Devtron when one manages the workload.
    required: false
  copy:
    description: The policy kinds that must be copied for the canary.
    required: false
  allow:
    description: Warnings to hide, by rule id, and pre-flight errors to downgrade to warnings.
    required: false
  github-token:
    description: The token for the pull request comment and the commit status.
    required: false
    default: ${{ github.token }}
  comment:
    description: Whether to post a live report as a pull request comment.
    required: false
  commit-status:
    description: Whether to set a status on the head commit.
    required: false
  pod-logs:
    description: Where to show the canary's error logs and the last log lines and termination messages of failing pods.
    required: false
  services:
    description: Every Deployment that this commit releases, to report them in one comment.
    required: false
  fail-on-rollback:
    description: Whether a rollback fails the step.
    required: false
  deployment-record:
    description: Whether to record in GitHub which digest runs in `environment`.
    required: false
  page:
    description: The workspace folder where `status` writes a status page.
    required: false
  page-history:
    description: The repositories whose past rollouts the status page shows, or `off`.
    required: false
  slack-token:
    description: A Slack bot token with `chat:write`, for one live message per rollout.
    required: false
  slack-channel:
    description: The ID or name of the Slack channel.
    required: false
  slack-webhook:
    description: A Slack incoming webhook, notified at the start, at the end and when action is needed.
    required: false
  slack-mention:
    description: "Who to mention on a rollback or when action is needed: `here`, `channel`, or member and group IDs."
    required: false
  slack-url:
    description: The Slack API URL, for GovSlack or a relay.
    required: false
  teams-webhook:
    description: The URL of a Microsoft Teams workflow that posts cards.
    required: false
  events-webhook:
    description: A URL that receives a CloudEvent for the start, each step, each manual wait and the end.
    required: false
  events-headers:
    description: HTTP headers for `events-webhook`.
    required: false
  pagerduty-key:
    description: A PagerDuty integration key, for change events at the start and the end.
    required: false
  pagerduty-url:
    description: The PagerDuty Events API URL.
    required: false
  grafana-url:
    description: The Grafana instance to annotate with the rollout and its steps.
    required: false
  grafana-token:
    description: A Grafana service account token that can create annotations.
    required: false
outputs:
  status:
    description: "The outcome: `promoted`, `passed`, `unchanged`, `planned`, `paused`, `accepted`, `rolled-back`, `aborted`, `halted` or `rejected`."
  reason-code:
    description: The cause, as a stable code for scripts.
  reason:
    description: The cause, as text.
  analysed:
    description: "`true` if this run analysed a canary, and otherwise `false`."
  final-weight:
    description: The percentage of traffic on the new version.
  steps-completed:
    description: The number of completed steps.
  failed-metric:
    description: The metric that triggered the rollback.
  comment-url:
    description: The URL of the pull request comment.
  report-path:
    description: The path of the Markdown report.
  result:
    description: The full result as JSON.
runs:
  using: node24
  main: dist/index.js
  post: dist/post.js
  post-if: always()
