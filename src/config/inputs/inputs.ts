import { DEFAULT_WEIGHTS } from '../../base/model/default-weights.ts';
import { ALL_COMMANDS } from './commands.ts';
import { defineInput, formatWorkflowExpression, type InputDefinition, type InputGroup } from './input-definition.ts';
import { LOAD_INPUTS } from './load-inputs.ts';
import { NOTIFIER_INPUTS } from './notifier-inputs.ts';

const GITHUB_TOKEN_EXPRESSION = formatWorkflowExpression('github.token');
const BOOLEAN_CHOICES = ['true', 'false'] as const;

/**
 * Blue-green starts with a small step by default, because at 100% there is no stable traffic to compare the canary
 * with.
 */
export const DEFAULT_BLUE_GREEN_PERCENTAGE = 5;
const DEFAULT_COMMAND = 'run';

/**
 * The inputs for non-Prometheus metrics providers. The config file cannot set them, because each affects where
 * credentials are sent.
 */
export const VENDOR_INPUTS = [
  defineInput({
    name: 'store',
    type: 'string',
    example: 'datadog',
    description: 'A metrics provider that does not use PromQL, such as `datadog`, `cloudwatch` or `opensearch`.',
    details: 'Metrics then use its query language.',
    inConfigFile: false,
  }),
  defineInput({
    name: 'store-url',
    type: 'url',
    defaultDescription: "the vendor's public API",
    example: 'https://api.datadoghq.eu',
    description: 'The URL of that provider.',
    inConfigFile: false,
  }),
  defineInput({
    name: 'store-settings',
    type: 'string',
    example: 'site: datadoghq.eu',
    description: 'Provider settings, with one `name: value` per line.',
    details: 'For example `region`, `index`, `pod`, `bucket` and `delay`.',
    inConfigFile: false,
  }),
  defineInput({
    name: 'store-headers',
    type: 'headers',
    example: `DD-API-KEY: ${formatWorkflowExpression('secrets.DD_API_KEY')}`,
    description: 'HTTP headers for that provider.',
    secret: true,
    inConfigFile: false,
  }),
  defineInput({
    name: 'store-login',
    type: 'string',
    example: 'aws role=arn:aws:iam::123456789012:role/metrics',
    description: 'OIDC authentication for that provider, in the format of `prometheus-login`.',
    inConfigFile: false,
  }),
  defineInput({
    name: 'store-ca',
    type: 'pem',
    example: formatWorkflowExpression('vars.CA_BUNDLE'),
    description: 'CA certificates for that provider.',
    inConfigFile: false,
  }),
];

/**
 * Every input, in documentation order. action.yml, the JSON schema and docs/reference/inputs.md are generated from this
 * table. The config parser also takes its defaults, choices and limits from it.
 */
const INPUT_TABLE = [
  {
    title: 'Essentials',
    inputs: [
      defineInput({
        name: 'image',
        type: 'list',
        example: 'ghcr.io/acme/checkout:1.4.2',
        description: 'The image to release.',
        details:
          'For several containers, write one `container=image` per line. Given several tags of one image, the action prefers a digest, then a commit, then a version. Only for `run` and `plan`.',
      }),
      defineInput({
        name: 'deployment',
        type: 'string',
        example: 'checkout',
        description: 'The name of the stable Deployment, or `ksvc/NAME` for a Knative Service.',
        details:
          'With `helm` or `apply`, a comma-separated list releases several together. Optional for `status` and `sweep`, which then cover the namespace, and when `manifest` has only one Deployment. Selects the entry of `services` in the config file.',
      }),
      defineInput({
        name: 'namespace',
        type: 'string',
        defaultDescription: "the context's namespace",
        example: 'shop',
        description: 'The namespace of the Deployment.',
        details: '`status` and `sweep` accept `*` for all namespaces.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'kubeconfig',
        type: 'string',
        defaultDescription: '`$KUBECONFIG`, then `~/.kube/config`, then in-cluster',
        example: formatWorkflowExpression('secrets.KUBECONFIG'),
        description: 'The kubeconfig, as a path, as YAML or in base64.',
        secret: true,
        inConfigFile: false,
      }),
      defineInput({
        name: 'prometheus',
        type: 'url',
        example: 'service://monitoring/prometheus:9090',
        description: 'The URL of Prometheus or a compatible server.',
        details:
          '`service://NAMESPACE/NAME:PORT` connects through the API server. A path and query parameters may follow.',
      }),
      defineInput({
        name: 'metrics',
        type: 'yaml',
        example: '- preset: auto',
        description: 'The metrics that the canary must pass.',
        details:
          "Without it, the run reads every source that it can reach: the router's and the app's metrics, and the pods' logs.",
      }),
    ],
  },
  {
    title: 'General',
    inputs: [
      defineInput({
        name: 'command',
        type: 'choice',
        actionDefault: DEFAULT_COMMAND,
        allowed: ALL_COMMANDS,
        defaultValue: DEFAULT_COMMAND,
        example: 'plan',
        description: 'The operation to perform.',
        details:
          "`run` releases; `plan` runs the pre-flight checks without writing; `rollback` releases the previous version. On an open rollout, `status` reports, `pause` holds the weight, `resume` continues or approves, `promote` skips the remaining steps and `abort` returns traffic to stable. `sweep` recovers orphaned rollouts. `migrate` converts another tool's configuration.",
        inConfigFile: false,
      }),
      defineInput({
        name: 'manifest',
        type: 'path',
        example: 'k8s/deployment.yaml',
        description: 'A manifest whose Deployment has the new pod template.',
        details:
          'Prefer `apply` or `helm`, which release the other objects too. The file must be in the workspace or `runner.temp`. Name and selector must match stable. `image` is optional and overrides its image.',
      }),
      defineInput({
        name: 'helm',
        type: 'string',
        example: 'upgrade --install shop ./chart --set image.tag=1.4.2',
        description: 'The arguments of your `helm upgrade`, to release the whole chart.',
        details:
          'Needs Helm 3.13 or later on the runner. It runs without a shell, and `$NAME` is expanded. See [Helm](../guides/helm.md).',
        inConfigFile: false,
      }),
      defineInput({
        name: 'apply',
        type: 'list',
        example: 'k8s/production',
        description: 'Files, folders or kustomizations to release as a whole, as `kubectl apply` would.',
        details:
          'Paths or glob patterns in the workspace or `runner.temp`, up to 64 MiB each. See [manifests and workers](../guides/apply.md).',
      }),
      defineInput({
        name: 'followers',
        type: 'list',
        example: 'deployment/worker, cronjob/nightly',
        description: 'Workloads that get `image` after the promotion, by name or by label selector.',
        details:
          'Deployments, StatefulSets, DaemonSets and CronJobs. Every container of the same repository gets the image, in stable too.',
      }),
      defineInput({
        name: 'migrations',
        type: 'list',
        example: 'job/migrate',
        description: 'Jobs that must complete before the canary starts.',
        details:
          '`job/NAME` for a Job in `apply` or the chart, or the path of a Job manifest. Helm pre-upgrade hooks need no entry.',
      }),
      defineInput({
        name: 'prune',
        type: 'string',
        example: 'app.kubernetes.io/part-of=shop',
        description:
          'A label selector: applied objects that match it and are no longer in `apply` are deleted after the promotion.',
      }),
      defineInput({
        name: 'config',
        type: 'path',
        defaultDescription: '`.github/canary.yml` or `.yaml`, if present',
        example: 'deploy/canary.yml',
        description: 'The path of the config file in the workspace.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'environment',
        type: 'string',
        example: 'production',
        description: 'The entry of `environments` in the config file to apply.',
        details: 'Also used in deployment records.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'config-keys',
        type: 'list',
        defaultDescription: 'all keys',
        example: 'weights, interval',
        description: 'The only keys that the config file may set, for use in reusable workflows.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'from',
        type: 'list',
        defaultDescription: 'the whole workspace',
        example: 'k8s/',
        description: 'The files, folders or globs that `migrate` reads.',
        details: '`cluster` reads live objects and also prints a cutover script.',
        inConfigFile: false,
      }),
    ],
  },
  {
    title: 'Traffic',
    inputs: [
      defineInput({
        name: 'weights',
        type: 'list',
        defaultDescription: `${DEFAULT_WEIGHTS.map((weight) => weight / 100).join(', ')} (without 80 for \`route: replicas\`)`,
        example: '10, 25, 50',
        description: 'The percentage of traffic that the canary gets in each step.',
        details: 'Increasing, above 0, at most 100, with at most one decimal.',
      }),
      defineInput({
        name: 'interval',
        type: 'duration',
        defaultValue: '60s',
        example: '5m',
        description: 'How long each step lasts.',
        details: 'At least `1s`; below `10s` raises a warning.',
      }),
      defineInput({
        name: 'steps',
        type: 'yaml',
        example: '[{weight: 5, interval: 2m}, {weight: 50, approval: true}]',
        description: 'Steps with their own interval or manual approval, instead of `weights` and `interval`.',
        details: 'Analysis continues while a step waits for approval.',
      }),
      defineInput({
        name: 'trickle',
        type: 'boolean',
        allowed: BOOLEAN_CHOICES,
        defaultValue: 'true',
        example: 'false',
        description:
          'Whether the first step begins with about one request a second, until the canary is seen to answer.',
      }),
      defineInput({
        name: 'route',
        type: 'list',
        defaultDescription: 'the only route to the Service',
        example: 'httproute/checkout',
        description: 'The objects that split traffic, as `KIND/NAME`, or `replicas` or `selector` without a router.',
        details: '`KIND/NAMESPACE/NAME` names a route in another namespace.',
      }),
      defineInput({
        name: 'service',
        type: 'string',
        defaultDescription: 'found by pod labels',
        example: 'checkout',
        description: 'The Service that selects the stable pods.',
        details: 'Queue workers need none.',
      }),
      defineInput({
        name: 'strategy',
        type: 'choice',
        allowed: ['canary', 'blue-green'],
        // With `route: selector`, the default is `blue-green`, because that route supports nothing else.
        defaultValue: 'canary',
        example: 'blue-green',
        description: 'The rollout strategy.',
        details: `\`blue-green\` switches all traffic after a small first share (\`weights\`, default ${DEFAULT_BLUE_GREEN_PERCENTAGE}%). Without a route, it switches the Service selector.`,
      }),
      defineInput({
        name: 'keep-stable',
        type: 'duration',
        defaultValue: '10m',
        example: '30m',
        description:
          'How long the new version is analysed with all traffic, while the old one stays ready for instant rollback.',
        details: 'The default applies only to blue-green.',
      }),
      defineInput({
        name: 'match',
        type: 'string',
        example: 'header x-plan=beta',
        description: 'A header or cookie that selects users for the canary before the weighted steps.',
        details:
          'Takes the same patterns as `preview`. Both versions are reported, but only a total failure triggers a rollback.',
      }),
      defineInput({
        name: 'match-for',
        type: 'duration',
        defaultDescription: 'the first interval',
        example: '10m',
        description: 'How long only the users selected by `match` get the canary.',
      }),
      defineInput({
        name: 'mirror',
        type: 'string',
        example: '20%',
        description: 'The share of requests to mirror to the canary (shadow traffic) before it gets users.',
        details: 'Lasts one `interval`. Responses are analysed, then discarded.',
      }),
      defineInput({
        name: 'sticky',
        type: 'boolean',
        allowed: BOOLEAN_CHOICES,
        defaultValue: 'false',
        example: 'true',
        description: 'Keep each client on one version with a cookie (session affinity).',
        details: 'Gateway API, ingress-nginx, Istio and Traefik only.',
      }),
      defineInput({
        name: 'min-canary-replicas',
        type: 'number',
        // The default of 1 for `min-canary-replicas` exists only in the documentation. It need not be applied, because
        // the canary's pod count is always rounded up.
        defaultDescription: '1',
        example: '3',
        description: 'The minimum number of canary pods at every weight.',
      }),
      defineInput({
        name: 'canary-replicas',
        type: 'number',
        defaultDescription: "the weight's share of stable's pods",
        example: '2',
        description: 'A fixed number of canary pods for all weights below 100.',
      }),
      defineInput({
        name: 'promote-at',
        type: 'string',
        defaultValue: '100',
        example: 'last-step',
        description: 'The point at which stable is updated.',
        details:
          '`100` first sends all traffic to the canary. `last-step` updates stable at the last weight, without a second full set of pods.',
      }),
    ],
  },
  {
    title: 'Analysis',
    inputs: [
      defineInput({
        name: 'mode',
        type: 'choice',
        allowed: ['decide', 'dry-run'],
        defaultValue: 'decide',
        example: 'dry-run',
        description: 'Whether metrics can trigger a rollback or are only reported.',
        details:
          '`dry-run` still shifts traffic and promotes, and other failures still roll back. To change nothing, use `command: plan`.',
      }),
      defineInput({
        name: 'skip-analysis',
        type: 'boolean',
        allowed: BOOLEAN_CHOICES,
        defaultValue: 'false',
        example: 'true',
        description: 'Whether to shift all traffic as soon as the pods are ready, for a fast rollback or a hotfix.',
        details: 'Steps, approvals, metrics and checks are skipped.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'require-analysis',
        type: 'boolean',
        allowed: BOOLEAN_CHOICES,
        defaultValue: 'false',
        example: 'true',
        description: 'Whether to fail if a named Deployment is missing, or would change without analysis.',
        details: '`skip-analysis` overrides it.',
      }),
      defineInput({
        name: 'odds',
        type: 'choice',
        allowed: ['strict', 'balanced', 'fast'],
        defaultValue: 'balanced',
        example: 'strict',
        description: 'How much evidence a rollback needs.',
        details:
          'The rollback threshold is an evidence score of 100, 30 or 20, in that order. The weight is held from 10, 5 or 5.',
      }),
      defineInput({
        name: 'min-requests',
        type: 'number',
        defaultValue: '20',
        example: '100',
        description: 'The number of user requests that the canary must serve.',
        details:
          'If you set it, every step waits for that many. The default applies to the whole rollout, so that low-traffic steps advance.',
      }),
      defineInput({
        name: 'require-evidence',
        type: 'string',
        example: '3x',
        description:
          "Promote only with 95% confidence that the canary's error rate is below this multiple of stable's.",
        details: 'From `1.1x` to `100x`.',
      }),
      defineInput({
        name: 'ignore-first',
        type: 'duration',
        defaultValue: '0s',
        minDuration: '0s',
        example: '30s',
        description: "The warm-up time during which a new pod's metrics are ignored.",
        details: 'A warm-up that the old version has too is measured, and needs no setting.',
      }),
    ],
  },
  {
    title: 'Metrics providers',
    inputs: [
      defineInput({
        name: 'prometheus-headers',
        type: 'headers',
        example: `Authorization: Bearer ${formatWorkflowExpression('secrets.PROMETHEUS_TOKEN')}`,
        description: 'HTTP headers for Prometheus.',
        secret: true,
        inConfigFile: false,
      }),
      // The config file cannot set `prometheus-login`, because a pull request must not choose the job's cloud identity
      // or where its OIDC token is exchanged.
      defineInput({
        name: 'prometheus-login',
        type: 'string',
        example: 'aws role=arn:aws:iam::123456789012:role/metrics',
        description: 'OIDC authentication for a managed Prometheus on AWS, Google Cloud or Azure.',
        details:
          "Also `google provider=NAME` or `azure client-id=ID tenant-id=ID`. After the cloud's own login action, the first word is enough. Tokens are refreshed automatically.",
        inConfigFile: false,
      }),
      defineInput({
        name: 'prometheus-ca',
        type: 'pem',
        example: formatWorkflowExpression('vars.CA_BUNDLE'),
        description: 'CA certificates for Prometheus.',
      }),
      defineInput({
        name: 'scrape',
        type: 'string',
        defaultDescription: 'alongside `prometheus`, if annotations and RBAC allow',
        example: ':9102/metrics',
        description: "The pods' metrics endpoint, to scrape directly every second.",
        details:
          '`:PORT/PATH` (port number or name), `auto` (uses `prometheus.io/*` annotations) or `off`. Reads counters and histograms. Unreachable pods are scraped through the API server, which needs `get` on `pods/proxy`.',
      }),
      defineInput({
        name: 'scrape-router',
        type: 'string',
        defaultValue: 'off',
        example: 'service://traefik/traefik:9100/metrics',
        description: "The router's metrics endpoint, to scrape directly.",
        details: 'Catches failed requests that never reach the pods.',
      }),
      ...VENDOR_INPUTS,
      // The config file cannot set `web`, because a pull request must not choose where `web-headers` are sent.
      defineInput({
        name: 'web',
        type: 'url',
        example: 'https://quality.example.com',
        description: 'The base URL for web metrics, and the only one that gets `web-headers` and `web-ca`.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'web-headers',
        type: 'headers',
        example: `Authorization: Bearer ${formatWorkflowExpression('secrets.WEB_TOKEN')}`,
        description: 'HTTP headers for `web`.',
        secret: true,
        inConfigFile: false,
      }),
      defineInput({
        name: 'web-ca',
        type: 'pem',
        example: formatWorkflowExpression('vars.CA_BUNDLE'),
        description: 'CA certificates for `web`.',
        inConfigFile: false,
      }),
    ],
  },
  {
    title: 'Tests',
    inputs: [
      defineInput({
        name: 'checks',
        type: 'yaml',
        example: '/healthz',
        description: 'Smoke tests that the canary must pass before it gets traffic and at each step.',
        details:
          'Entries are HTTP checks `{path, status, body, within, port}` (need `get` on `pods/proxy`), workflows `{workflow, within, at}` (need `actions: write`) or Jobs `{job, within, at}` (need permission to create Jobs).',
      }),
      ...LOAD_INPUTS,
      defineInput({
        name: 'preview',
        type: 'string',
        example: 'cookie canary=always',
        description: 'A header or cookie that routes testers to the canary throughout the rollout.',
        details: 'For a pattern, use `header NAME prefix TEXT` or `header NAME regex PATTERN`.',
      }),
    ],
  },
  {
    title: 'Approvals',
    inputs: [
      defineInput({
        name: 'approvers',
        type: 'list',
        defaultDescription: 'anyone who may send commands',
        example: 'octocat, hubot',
        description: 'The GitHub users who may approve a step or `promote`.',
      }),
      defineInput({
        name: 'self-approval',
        type: 'boolean',
        allowed: BOOLEAN_CHOICES,
        defaultValue: 'true',
        example: 'false',
        description: 'Whether the user who started the rollout may approve it.',
      }),
      defineInput({
        name: 'approval-timeout',
        type: 'duration',
        defaultValue: '1h',
        example: '2h',
        description: 'How long a step waits for approval before rolling back.',
      }),
      defineInput({
        name: 'until',
        type: 'string',
        example: '20',
        description:
          'Where the job ends: at the `verdict`, so that your own tool deploys, or paused at a weight or `promotion`.',
        details:
          'With `verdict`, the status is `passed` and stable is not updated. A later job continues a `paused` rollout. `resume` ignores this key in the config file.',
      }),
      defineInput({
        name: 'hold',
        type: 'duration',
        defaultValue: '1h',
        maxDuration: '24h',
        example: '8h',
        description:
          'How long a rollout may stay paused before it is rolled back, and how long a failed canary is kept.',
        details: 'At most `24h`. After `until: promotion`, the outcome depends on which version stable runs.',
      }),
    ],
  },
  {
    title: 'Timeouts and recovery',
    inputs: [
      defineInput({
        name: 'timeout',
        type: 'duration',
        defaultValue: '5h',
        example: '2h',
        description: 'The time limit for the whole rollout.',
      }),
      defineInput({
        name: 'ready-timeout',
        type: 'duration',
        defaultValue: '5m',
        example: '10m',
        description: 'How long pods may take to become ready.',
      }),
      defineInput({
        name: 'no-data-timeout',
        type: 'duration',
        defaultValue: '5m',
        example: '10m',
        description: 'How long a step waits for missing metrics before rolling back.',
      }),
      defineInput({
        name: 'drain',
        type: 'duration',
        defaultValue: '30s',
        minDuration: '0s',
        example: '2m',
        description: 'How long to drain the canary before removing it.',
        details: 'Ends early when metrics show no requests.',
      }),
      defineInput({
        name: 'lock-wait',
        type: 'duration',
        defaultValue: '0s',
        minDuration: '0s',
        example: '15m',
        description: 'How long to wait for another rollout of the same Deployment to finish.',
      }),
      defineInput({
        name: 'on-failure',
        type: 'choice',
        allowed: ['rollback', 'hold'],
        defaultValue: 'rollback',
        example: 'hold',
        description: 'Whether a failed canary is deleted, or kept without traffic for debugging until `hold` expires.',
      }),
      defineInput({
        name: 'on-cancel',
        type: 'choice',
        allowed: ['rollback', 'keep'],
        defaultValue: 'rollback',
        example: 'keep',
        description: 'Whether cancelling the workflow run rolls back or leaves the rollout paused.',
      }),
      defineInput({
        name: 'on-expired',
        type: 'choice',
        allowed: ['resume', 'rollback'],
        defaultValue: 'resume',
        example: 'rollback',
        description: 'Whether an orphaned rollout of the same image is resumed, or rolled back and restarted.',
      }),
      defineInput({
        name: 'watchdog-image',
        type: 'string',
        defaultDescription: 'off',
        example: 'ghcr.io/acme/kubectl@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc',
        description: 'The image for a watchdog Job that returns traffic to stable if the runner dies.',
        details: 'Needs kubectl, a shell and a digest.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'watchdog-service-account',
        type: 'string',
        example: 'canary-watchdog',
        description: 'The ServiceAccount of the watchdog Job.',
        details: 'Required with `watchdog-image`. `plan` prints its Role.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'watchdog-after',
        type: 'duration',
        defaultValue: '60s',
        // The Lease is renewed every 10s and expires after 30s. A watchdog that acted sooner would take traffic away
        // from a run that still holds the lock and only missed one or two renewals.
        minDuration: '30s',
        example: '2m',
        description: 'How long the runner may be unresponsive before the watchdog acts.',
        details: "At least `30s`, the lock's duration.",
        inConfigFile: false,
      }),
    ],
  },
  {
    title: 'Cluster',
    inputs: [
      defineInput({
        name: 'context',
        type: 'string',
        defaultDescription: 'the current context',
        example: 'production',
        description: 'The kubeconfig context to use.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'cluster-name',
        type: 'string',
        example: 'eu-west',
        description: "The cluster's name in reports.",
        details: 'Required in multi-cluster releases, so that each cluster gets its own comment and commit status.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'clusters',
        type: 'list',
        example: 'eu-west, us-east',
        description: 'Every `cluster-name` in this release, with one line per wave.',
        details: 'The clusters share one comment and one commit status, which shows the worst result.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'canary-deployment',
        type: 'string',
        defaultDescription: 'creates `<deployment>-canary`',
        example: 'checkout-next',
        description: 'An existing Deployment to use as the canary.',
        details: 'It is scaled back afterwards, not deleted.',
      }),
      defineInput({
        name: 'engine',
        type: 'choice',
        allowed: ['auto', 'none'],
        defaultValue: 'auto',
        example: 'none',
        description: 'Whether to release through Flagger, Argo Rollouts or Devtron when one manages the workload.',
        details: '`none` rejects such workloads.',
      }),
      defineInput({
        name: 'copy',
        type: 'list',
        defaultDescription: 'all that RBAC allows',
        example: 'NetworkPolicy',
        description: 'The policy kinds that must be copied for the canary.',
        details: 'Copies are deleted afterwards.',
      }),
      defineInput({
        name: 'allow',
        type: 'list',
        example: 'NetworkPolicy/deny-all, drift',
        description: 'Warnings to hide, by rule id, and pre-flight errors to downgrade to warnings.',
        details: 'Each error names the value to use.',
      }),
    ],
  },
  {
    title: 'Reporting',
    inputs: [
      defineInput({
        name: 'github-token',
        type: 'string',
        actionDefault: GITHUB_TOKEN_EXPRESSION,
        defaultDescription: "the job's token",
        example: formatWorkflowExpression('secrets.BOT_TOKEN'),
        description: 'The token for the pull request comment and the commit status.',
        details: 'Without one, both are skipped with a warning.',
        secret: true,
        inConfigFile: false,
      }),
      defineInput({
        name: 'comment',
        type: 'choice',
        allowed: ['auto', ...BOOLEAN_CHOICES],
        defaultValue: 'auto',
        example: 'false',
        description: 'Whether to post a live report as a pull request comment.',
      }),
      defineInput({
        name: 'commit-status',
        type: 'choice',
        allowed: ['auto', ...BOOLEAN_CHOICES],
        defaultValue: 'auto',
        example: 'false',
        description: 'Whether to set a status on the head commit.',
      }),
      defineInput({
        name: 'pod-logs',
        type: 'choice',
        allowed: ['summary', 'comment', 'off'],
        defaultDescription: '`summary`, or `off` in public repositories',
        example: 'comment',
        description:
          "Where to show the canary's error logs and the last log lines and termination messages of failing pods.",
      }),
      defineInput({
        name: 'services',
        type: 'list',
        example: 'cart, checkout',
        description: 'Every Deployment that this commit releases, to report them in one comment.',
        details:
          'Write `NAMESPACE/NAME` if they are in different namespaces. The JSON list of a job matrix works too. Needs `cluster-name` and `namespace`.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'fail-on-rollback',
        type: 'boolean',
        allowed: BOOLEAN_CHOICES,
        defaultValue: 'true',
        example: 'false',
        description: 'Whether a rollback fails the step.',
      }),
      defineInput({
        name: 'deployment-record',
        type: 'boolean',
        allowed: BOOLEAN_CHOICES,
        defaultValue: 'false',
        example: 'true',
        description: 'Whether to record in GitHub which digest runs in `environment`.',
        details: 'Needs `artifact-metadata: write`.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'page',
        type: 'path',
        example: 'site',
        description: 'The workspace folder where `status` writes a status page.',
        details: 'Needs `cluster-name`. Each step that uses the folder adds its cluster to `index.html`.',
        inConfigFile: false,
      }),
      defineInput({
        name: 'page-history',
        type: 'list',
        defaultDescription: 'this repository',
        example: 'acme/shop, acme/billing@main',
        description: 'The repositories whose past rollouts the status page shows, or `off`.',
        inConfigFile: false,
      }),
      ...NOTIFIER_INPUTS,
    ],
  },
] as const satisfies readonly InputGroup[];

type DeclaredInput = (typeof INPUT_TABLE)[number]['inputs'][number];
type InputsByName = { readonly [Input in DeclaredInput as Input['name']]: Input };

export type InputName = DeclaredInput['name'];
/** The names of the inputs whose definition has the given fields, such as `{ type: 'duration' }`. */
export type InputNameWith<Fields> = Extract<DeclaredInput, Fields>['name'];
/** The valid values of a choice or boolean input. */
export type InputChoice<Name extends InputName> = NonNullable<InputsByName[Name]['allowed']>[number];
/** The unparsed text of the inputs that are set in the workflow. */
export type InputTexts = Readonly<Partial<Record<InputName, string>>>;

export const INPUT_GROUPS: readonly InputGroup[] = INPUT_TABLE;
export const INPUTS: readonly InputDefinition[] = INPUT_GROUPS.flatMap(({ inputs }) => inputs);
export const INPUT_NAMES = INPUTS.map(({ name }) => name) as readonly InputName[];

const INPUTS_BY_NAME = Object.fromEntries(INPUTS.map((input) => [input.name, input])) as InputsByName;

export const isInputName = (name: string): name is InputName => Object.hasOwn(INPUTS_BY_NAME, name);

export const getInputDefinition = <Name extends InputName>(name: Name): InputsByName[Name] => INPUTS_BY_NAME[name];

export const findInputDefinition = (name: string): InputDefinition | null =>
  isInputName(name) ? getInputDefinition(name) : null;

/** Formats an input's description, details and default as help text for editors. */
export const formatInputHelp = ({ description, details, displayedDefault: fallback }: InputDefinition): string =>
  [description, details, fallback === null ? null : `Default: ${fallback}.`].filter((part) => part !== null).join(' ');
