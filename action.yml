# Written by scripts/action.ts from src/config/inputs/inputs.ts and outputs.ts.
name: Canary Rollout
description: Release a new version on Kubernetes step by step, judged on your own metrics, promoted or rolled back by itself
author: The Canary Rollout authors
branding:
  icon: trending-up
  color: green
inputs:
  command:
    description: "`run` releases `image`; `plan` makes every check and reports what a run would do, without writing; `rollback` brings back the version before, with the same care; on a rollout that is open: `status` shows it, `pause` stops at the weight it has, `resume` goes on (and approves), `promote` skips the steps that are left, `abort` returns all traffic; `sweep` makes safe what a dead runner left behind; `migrate` translates what Flagger, Argo Rollouts or k8s-deploy are told, without writing. One of: run, plan, status, pause, resume, promote, abort, rollback, sweep, migrate. Default: run."
    required: false
    default: run
  config:
    description: "Path of a file in the workspace with the same keys as the inputs; an input wins over the file. Default: .github/canary.yml or .yaml, if present."
    required: false
  image:
    description: "The new image; one `container=image` per line when the Deployment has several containers; of several tags of one image the one that lasts longest is released: a digest, a commit, a version; only for `run` and `plan`."
    required: false
  manifest:
    description: A file of the workspace, or one that a step has left in `runner.temp`, with a Deployment of the same name and selector, whose pod template is the new version; what `kustomize build` or `helm template` prints is fine too; `image` is then optional, and is put into it.
    required: false
  deployment:
    description: "Name of the stable Deployment, or `ksvc/NAME` for a Service of Knative; with `status` and `sweep` it may be left out: all of the namespace; also with a `manifest` that has only one."
    required: false
  namespace:
    description: "Namespace of the Deployment; `*` with `status` and `sweep`: all namespaces. Default: the context's."
    required: false
  canary-deployment:
    description: "An existing Deployment to use as the canary; scaled back at the end, not deleted. Default: `<deployment>-canary`, created."
    required: false
  service:
    description: "The Service that selects the stable pods; none for queue workers. Default: found by the labels of the stable pods."
    required: false
  route:
    description: "The object that splits the traffic, as `KIND/NAME`, several by comma or newline; or `replicas` to split by the number of pods. Default: found when exactly one object routes to the Service."
    required: false
  weights:
    description: "Share of the traffic for the canary in each step, in percent; rising, above 0, at most 100, one decimal at most. Default: 5, 10, 20, 50, 80 (5, 10, 20, 50 with `route: replicas`)."
    required: false
  interval:
    description: "How long each weight is held, from `1s`; below `10s` a warning. Default: 60s."
    required: false
  strategy:
    description: "`blue-green`: after a small first share (`weights`, 5 % unless given) all traffic moves at once, and the old version stays ready for `keep-stable`. One of: canary, blue-green. Default: canary."
    required: false
  keep-stable:
    description: "With `strategy: blue-green`: how long the old version can have all traffic back at once, before it is replaced. Default: 10m."
    required: false
  steps:
    description: "Instead of `weights` and `interval`: a YAML list of `{weight, interval, approval}`; with `approval: true` the weight is held, and judged, until somebody approves."
    required: false
  metrics:
    description: A YAML list of what is compared between canary and stable.
    required: false
  prometheus:
    description: "Where the metrics are: `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT` (through the API server); a path and parameters may follow."
    required: false
  prometheus-headers:
    description: "Headers for Prometheus, one `Name: value` per line."
    required: false
  prometheus-login:
    description: "Logs in to a Prometheus of Amazon, Google or Azure with the job's OIDC token, renewed for as long as the rollout takes: `aws role=ARN`, `google provider=NAME` or `azure client-id=ID tenant-id=ID`; the first word alone after that cloud's own login action."
    required: false
  prometheus-ca:
    description: Certificates that Prometheus is verified with, as PEM.
    required: false
  scrape:
    description: "The pods' own metrics as source, read every second: `:PORT/PATH`, such as `:9102/metrics` or `:http-metrics/metrics` (a named port), `auto` (by the annotations `prometheus.io/…`) or `off`; for counters and histograms, alone or beside `prometheus`; pods whose addresses do not answer are read through the API server, which needs the right to `get` `pods/proxy`. Left out, they are read beside `prometheus` where they say how and that right is given."
    required: false
  scrape-router:
    description: "The metrics of the pods of the router as source: `service://NAMESPACE/NAME:PORT/PATH`, or `off`; the router sees failures that the pods never see. Default: off."
    required: false
  store:
    description: A store that does not speak PromQL, such as `datadog`, `cloudwatch` or `opensearch`; `requests`, `failures` and `query` are then in its language.
    required: false
  store-url:
    description: "Its address, unless that is the vendor's usual one: `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT`."
    required: false
  store-settings:
    description: "One `name: value` per line: what the store needs, such as `region` or `index`; `pod`, the field with the name of the pod; `bucket` and `delay`."
    required: false
  store-headers:
    description: "Headers for the store, one `Name: value` per line."
    required: false
  store-login:
    description: "Logs in to the store with the job's OIDC token, renewed for as long as the rollout takes: `aws role=ARN`, `google provider=NAME` or `azure client-id=ID tenant-id=ID`; the first word alone after that cloud's own login action."
    required: false
  store-ca:
    description: Certificates that the store is verified with, as PEM.
    required: false
  web:
    description: The address that `web-headers` and `web-ca` are for, `https://…` or `service://NAMESPACE/NAME:PORT`; the `url` of a metric may be a path below it.
    required: false
  web-headers:
    description: "Headers for `web`, one `Name: value` per line."
    required: false
  web-ca:
    description: Certificates that `web` is verified with, as PEM.
    required: false
  checks:
    description: "What the canary has to pass before it gets users, and again at each weight: paths that it is asked, as `/healthz` or a YAML list of `{path, status, body, within, port}`, which need the right to `get` `pods/proxy`; workflows of the repository that test it, as `{workflow, within, at}`, which need `actions: write`; and Jobs of Kubernetes, as `{job, within, at}`, which need the right to create them; one that fails rolls it back."
    required: false
  preview:
    description: "Who gets the new version before the others, and beside them until the end: `header x-canary=always` or `cookie canary=always`."
    required: false
  match:
    description: "Chosen users who have the new version for `match-for`, before the weights: `header x-plan=beta` or `cookie beta=yes`; both sides are shown, and only a total failure decides."
    required: false
  match-for:
    description: "How long the users of `match` have the new version alone. Default: the first interval."
    required: false
  mirror:
    description: A share of the requests, such as `20%`, of which the canary gets copies for an `interval` before its first user; it is judged by what it answers, and users wait for none of it.
    required: false
  engine:
    description: "Where Flagger, Argo Rollouts or Devtron has the workload, `auto` starts the release there and follows it; `none` refuses it. One of: auto, none. Default: auto."
    required: false
  kubeconfig:
    description: "Kubeconfig, as a path or as content, which may be in base64. Default: $KUBECONFIG, else ~/.kube/config, else in-cluster."
    required: false
  context:
    description: "Context of the kubeconfig. Default: the current context of the kubeconfig."
    required: false
  cluster-name:
    description: What reports call the cluster, such as `eu-west`; needed where the same Deployment is released in several clusters, so that each has a comment and a commit status of its own.
    required: false
  environment:
    description: Which of the `environments` of the config file applies, such as `production`; deployment records name it.
    required: false
  config-keys:
    description: "The only keys that the config file may have, for a reusable workflow that fixes the rest; comma or newline. Default: all."
    required: false
  clusters:
    description: "Every `cluster-name` of this release, by commas, a line for each wave: they share one comment, and one commit status that is as bad as the worst."
    required: false
  deployment-record:
    description: "Whether GitHub is told which digest runs in `environment` after the release; needs `artifact-metadata: write`. One of: true, false. Default: false."
    required: false
  page:
    description: "With `status`: a folder of the workspace that gets `index.html`, a page of open and past rollouts; each step with the same folder adds its cluster."
    required: false
  page-history:
    description: "With `page`: repositories whose past rollouts it shows, as `OWNER/NAME` or `OWNER/NAME@BRANCH`, by comma or newline; or `off`. Default: this repository."
    required: false
  github-token:
    description: "Token for the comment and the commit status; without it both are skipped with one warning. Default: the job's token."
    required: false
    default: ${{ github.token }}
  comment:
    description: "Whether the pull request gets a comment that follows the rollout. One of: auto, true, false. Default: auto."
    required: false
  commit-status:
    description: "Whether the head commit gets a status. One of: auto, true, false. Default: auto."
    required: false
  pod-logs:
    description: "Where error lines of the canary, and the last lines of its failing pods, are shown. One of: summary, comment, off. Default: summary; off in public repositories."
    required: false
  fail-on-rollback:
    description: "Whether a rollback fails the step. One of: true, false. Default: true."
    required: false
  timeout:
    description: "How long the whole rollout may take. Default: 5h."
    required: false
  ready-timeout:
    description: "How long pods may take to be ready. Default: 5m."
    required: false
  drain:
    description: "How long to wait, after the traffic has left the canary, before it is removed; shorter when metrics show that no requests arrive. Default: 30s."
    required: false
  no-data-timeout:
    description: 'How long missing data may hold a step before it is rolled back as "could not be judged". Default: 5m.'
    required: false
  allow:
    description: "Rule ids of warnings to hide (docs/reference/rules.md), and pre-flight errors to downgrade to warnings, as the error names them: `NetworkPolicy/deny-all`, `drift`; comma or newline."
    required: false
  copy:
    description: "Kinds of policies of which the canary must get copies, removed at the end, such as `NetworkPolicy` (all of them: docs/guides/network-policies.md); comma or newline. Default: those that the credentials may copy."
    required: false
  promote-at:
    description: "`100`: all traffic to the canary, then stable is updated; `last-step`: stable is updated in place while the canary has the last weight, without a second full set of pods. Default: 100."
    required: false
  until:
    description: "One of the weights, or `promotion`: the job ends there as `paused`, for a later job to `resume`; for `resume` itself only the input counts, not the config file."
    required: false
  hold:
    description: "How long the rollout may be paused, at most `24h`; then it is rolled back, or, after `until: promotion`, brought to the safe end that fits what stable runs. Default: 1h."
    required: false
  lock-wait:
    description: "How long to wait for another rollout of the Deployment, instead of being rejected at once. Default: 0s."
    required: false
  on-cancel:
    description: "What a cancelled workflow run does: `rollback` returns the traffic, `keep` leaves the rollout `paused`. One of: rollback, keep. Default: rollback."
    required: false
  on-expired:
    description: "What a run does that finds a rollout of the same image whose runner died: `resume` goes on with its evidence, `rollback` returns its traffic first and starts anew. One of: resume, rollback. Default: resume."
    required: false
  watchdog-image:
    description: "Image with kubectl and a shell, pinned by `@sha256:…`: a Job in the cluster that returns the traffic when the runner falls silent. Default: off."
    required: false
  watchdog-service-account:
    description: "ServiceAccount of that Job, needed with `watchdog-image`; `command: plan` prints the Role it must have."
    required: false
  watchdog-after:
    description: "How long the runner may be silent before the watchdog acts, from `30s`, which is how long a lock lasts. Default: 60s."
    required: false
  approvers:
    description: "Logins that may approve a step with `approval`, and `promote`; comma or newline. Default: whoever may send commands."
    required: false
  self-approval:
    description: "Whether who started the rollout may approve it. One of: true, false. Default: true."
    required: false
  approval-timeout:
    description: "How long a step waits for its approval; then the rollout is rolled back. Default: 1h."
    required: false
  odds:
    description: "How sure a judgement on evidence must be: the canary is rolled back when it is 100 (`strict`), 30 (`balanced`) or 20 (`fast`) times likelier that it is worse than stable, and a weight is held from 10, 5 or 5 times on. One of: strict, balanced, fast. Default: balanced."
    required: false
  require-evidence:
    description: "Before it is promoted, the canary must be shown, at 95 %, not to fail so many times as often as stable: a multiple such as `3x`, from `1.1x` to `100x`."
    required: false
  ignore-first:
    description: "How long what a new pod counts is not judged, from when it is first seen: for pods that start cold. Default: 0s."
    required: false
  min-requests:
    description: "User requests that the canary must have had in a step before the step ends; unless it is set, a step with too little traffic moves on, and the rollout as a whole needs so many. Default: 20."
    required: false
  mode:
    description: "`decide`, or `dry-run`: every metric is judged and reported, and none rolls the canary back; what else goes wrong still does. One of: decide, dry-run. Default: decide."
    required: false
  from:
    description: "What `migrate` reads: files, folders or patterns of the workspace, by comma or newline; or `cluster`, which also prints the order in which to leave Flagger or Argo Rollouts. Default: the whole workspace."
    required: false
  slack-token:
    description: "Bot token of a Slack app with the scope `chat:write`: one message for the rollout, which changes."
    required: false
  slack-channel:
    description: ID or name of the channel for that message.
    required: false
  slack-webhook:
    description: "Incoming webhook of Slack, where there can be no token: a message at the start, at the end, and when a person is needed."
    required: false
  slack-mention:
    description: "Who is mentioned when something went back or a person is needed: `here`, `channel`, IDs of members and groups."
    required: false
  slack-url:
    description: "Where Slack's API is, for GovSlack or a relay. Default: https://slack.com/api."
    required: false
  teams-webhook:
    description: Address of a flow of Microsoft Teams (Workflows) that posts cards.
    required: false
  events-webhook:
    description: Address that gets a CloudEvent for the start, each step, each wait for a person and the end.
    required: false
  events-headers:
    description: "Headers for that address, one `Name: value` per line."
    required: false
  pagerduty-key:
    description: "Integration key of a service of PagerDuty: a change event at the start and at the end."
    required: false
  pagerduty-url:
    description: "Where PagerDuty takes events, for an account in another region. Default: https://events.pagerduty.com."
    required: false
  grafana-url:
    description: "Address of a Grafana that gets annotations: a point for each step, a region for the rollout."
    required: false
  grafana-token:
    description: Token of a service account there that may create annotations.
    required: false
outputs:
  status:
    description: "How it ended: `promoted`, `unchanged`, `planned`, `paused`, `accepted`, `rolled-back`, `aborted`, `halted` or `rejected`."
  reason-code:
    description: Why, as one word of a closed list.
  reason:
    description: Why, as a sentence.
  final-weight:
    description: Share of users on the new version in percent.
  steps-completed:
    description: Number of weights that were held to their end.
  failed-metric:
    description: Name of the metric that decided against the canary.
  comment-url:
    description: URL of the pull request comment.
  report-path:
    description: Path of the report as a Markdown file.
  result:
    description: Everything as JSON, with `schemaVersion`.
runs:
  using: node24
  main: dist/index.js
  post: dist/post.js
  post-if: always()
