import type { AnalysisSpec } from '../../rollout/model/spec.ts';
import { ALL_COMMANDS } from './commands.ts';
import { type InputDefinition, input } from './input-definition.ts';
import { RECEIVER_INPUTS } from './receiver-inputs.ts';

export const ODDS = ['strict', 'balanced', 'fast'] as const satisfies readonly AnalysisSpec['odds'][];
export const MODES = ['decide', 'dry-run'] as const satisfies readonly AnalysisSpec['mode'][];

/** Never in the config file: a pull request must not choose who the job is, nor where its token is exchanged. */
const authInput = (name: string, store: string): InputDefinition =>
  input({
    name,
    inConfigFile: false,
    meaning: `logs in to ${store} with the job's OIDC token, renewed for as long as the rollout takes: \`aws role=ARN\`, \`google provider=NAME\` or \`azure client-id=ID tenant-id=ID\`; the first word alone after that cloud's own login action`,
  });

/** Evaluated by the runner. */
const GITHUB_TOKEN = `\${{ github.token }}`;
const BOOLEAN = ['true', 'false'];

/** None in the config file: each of them has a say in where the credentials go. */
export const VENDOR_INPUTS: readonly InputDefinition[] = [
  input({
    name: 'store',
    inConfigFile: false,
    meaning:
      'a store that does not speak PromQL, such as `datadog`, `cloudwatch` or `opensearch`; `requests`, `failures` and `query` are then in its language',
  }),
  input({
    name: 'store-url',
    inConfigFile: false,
    meaning:
      "its address, unless that is the vendor's usual one: `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT`",
  }),
  input({
    name: 'store-settings',
    inConfigFile: false,
    meaning:
      'one `name: value` per line: what the store needs, such as `region` or `index`; `pod`, the field with the name of the pod; `bucket` and `delay`',
  }),
  input({
    name: 'store-headers',
    secret: true,
    inConfigFile: false,
    meaning: 'headers for the store, one `Name: value` per line',
  }),
  authInput('store-login', 'the store'),
  input({ name: 'store-ca', inConfigFile: false, meaning: 'certificates that the store is verified with, as PEM' }),
];

/** Every input of the action, in the order of the documentation. action.yml and the tables are made from it. */
export const INPUTS: readonly InputDefinition[] = [
  input({
    name: 'command',
    default: 'run',
    actionDefault: 'run',
    inConfigFile: false,
    allowed: ALL_COMMANDS,
    meaning:
      '`run` releases `image`; `plan` makes every check and reports what a run would do, without writing; `rollback` brings back the version before, with the same care; on a rollout that is open: `status` shows it, `pause` stops at the weight it has, `resume` goes on (and approves), `promote` skips the steps that are left, `abort` returns all traffic; `sweep` makes safe what a dead runner left behind; `migrate` translates what Flagger, Argo Rollouts or k8s-deploy are told, without writing',
  }),
  input({
    name: 'config',
    default: '.github/canary.yml or .yaml, if present',
    inConfigFile: false,
    meaning: 'path of a file in the workspace with the same keys as the inputs; an input wins over the file',
  }),
  input({
    name: 'image',
    meaning:
      'the new image; one `container=image` per line when the Deployment has several containers; of several tags of one image the one that lasts longest is released: a digest, a commit, a version; only for `run` and `plan`',
  }),
  input({
    name: 'manifest',
    meaning:
      'a file of the workspace, or one that a step has left in `runner.temp`, with a Deployment of the same name and selector, whose pod template is the new version; what `kustomize build` or `helm template` prints is fine too; `image` is then optional, and is put into it',
  }),
  input({
    name: 'deployment',
    meaning:
      'name of the stable Deployment, or `ksvc/NAME` for a Service of Knative; with `status` and `sweep` it may be left out: all of the namespace; also with a `manifest` that has only one',
  }),
  input({
    name: 'namespace',
    default: "the context's",
    inConfigFile: false,
    meaning: 'namespace of the Deployment; `*` with `status` and `sweep`: all namespaces',
  }),
  input({
    name: 'canary-deployment',
    default: '`<deployment>-canary`, created',
    meaning: 'an existing Deployment to use as the canary; scaled back at the end, not deleted',
  }),
  input({
    name: 'service',
    default: 'found by the labels of the stable pods',
    meaning: 'the Service that selects the stable pods; none for queue workers',
  }),
  input({
    name: 'route',
    default: 'found when exactly one object routes to the Service',
    meaning:
      'the object that splits the traffic, as `KIND/NAME`, several by comma or newline; or `replicas` to split by the number of pods',
  }),
  input({
    name: 'weights',
    default: '5, 10, 20, 50, 80 (5, 10, 20, 50 with `route: replicas`)',
    meaning:
      'share of the traffic for the canary in each step, in percent; rising, above 0, at most 100, one decimal at most',
  }),
  input({
    name: 'interval',
    default: '60s',
    meaning: 'how long each weight is held, from `1s`; below `10s` a warning',
  }),
  input({
    name: 'strategy',
    default: 'canary',
    allowed: ['canary', 'blue-green'],
    meaning:
      '`blue-green`: after a small first share (`weights`, 5 % unless given) all traffic moves at once, and the old version stays ready for `keep-stable`',
  }),
  input({
    name: 'keep-stable',
    default: '10m',
    meaning:
      'with `strategy: blue-green`: how long the old version can have all traffic back at once, before it is replaced',
  }),
  input({
    name: 'steps',
    meaning:
      'instead of `weights` and `interval`: a YAML list of `{weight, interval, approval}`; with `approval: true` the weight is held, and judged, until somebody approves',
  }),
  input({ name: 'metrics', meaning: 'a YAML list of what is compared between canary and stable' }),
  input({
    name: 'prometheus',
    meaning:
      'where the metrics are: `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT` (through the API server); a path and parameters may follow',
  }),
  input({
    name: 'prometheus-headers',
    secret: true,
    inConfigFile: false,
    meaning: 'headers for Prometheus, one `Name: value` per line',
  }),
  authInput('prometheus-login', 'a Prometheus of Amazon, Google or Azure'),
  input({ name: 'prometheus-ca', meaning: 'certificates that Prometheus is verified with, as PEM' }),
  input({
    name: 'scrape',
    meaning:
      "the pods' own metrics as source, read every second: `:PORT/PATH`, such as `:9102/metrics` or `:http-metrics/metrics` (a named port), `auto` (by the annotations `prometheus.io/…`) or `off`; for counters and histograms, alone or beside `prometheus`; pods whose addresses do not answer are read through the API server, which needs the right to `get` `pods/proxy`. Left out, they are read beside `prometheus` where they say how and that right is given",
  }),
  input({
    name: 'scrape-router',
    default: 'off',
    meaning:
      'the metrics of the pods of the router as source: `service://NAMESPACE/NAME:PORT/PATH`, or `off`; the router sees failures that the pods never see',
  }),
  ...VENDOR_INPUTS,
  // None is in the config file: a pull request must not choose who gets the headers.
  input({
    name: 'web',
    inConfigFile: false,
    meaning:
      'the address that `web-headers` and `web-ca` are for, `https://…` or `service://NAMESPACE/NAME:PORT`; the `url` of a metric may be a path below it',
  }),
  input({
    name: 'web-headers',
    secret: true,
    inConfigFile: false,
    meaning: 'headers for `web`, one `Name: value` per line',
  }),
  input({ name: 'web-ca', inConfigFile: false, meaning: 'certificates that `web` is verified with, as PEM' }),
  input({
    name: 'checks',
    meaning:
      'what the canary has to pass before it gets users, and again at each weight: paths that it is asked, as `/healthz` or a YAML list of `{path, status, body, within, port}`, which need the right to `get` `pods/proxy`; workflows of the repository that test it, as `{workflow, within, at}`, which need `actions: write`; and Jobs of Kubernetes, as `{job, within, at}`, which need the right to create them; one that fails rolls it back',
  }),
  input({
    name: 'preview',
    meaning:
      'who gets the new version before the others, and beside them until the end: `header x-canary=always` or `cookie canary=always`',
  }),
  input({
    name: 'match',
    meaning:
      'chosen users who have the new version for `match-for`, before the weights: `header x-plan=beta` or `cookie beta=yes`; both sides are shown, and only a total failure decides',
  }),
  input({
    name: 'match-for',
    default: 'the first interval',
    meaning: 'how long the users of `match` have the new version alone',
  }),
  input({
    name: 'mirror',
    meaning:
      'a share of the requests, such as `20%`, of which the canary gets copies for an `interval` before its first user; it is judged by what it answers, and users wait for none of it',
  }),
  input({
    name: 'engine',
    default: 'auto',
    allowed: ['auto', 'none'],
    meaning:
      'where Flagger, Argo Rollouts or Devtron has the workload, `auto` starts the release there and follows it; `none` refuses it',
  }),
  input({
    name: 'kubeconfig',
    default: '$KUBECONFIG, else ~/.kube/config, else in-cluster',
    secret: true,
    inConfigFile: false,
    meaning: 'kubeconfig, as a path or as content, which may be in base64',
  }),
  input({
    name: 'context',
    default: 'the current context of the kubeconfig',
    inConfigFile: false,
    meaning: 'context of the kubeconfig',
  }),
  input({
    name: 'cluster-name',
    inConfigFile: false,
    meaning:
      'what reports call the cluster, such as `eu-west`; needed where the same Deployment is released in several clusters, so that each has a comment and a commit status of its own',
  }),
  input({
    name: 'environment',
    inConfigFile: false,
    meaning: 'which of the `environments` of the config file applies, such as `production`; deployment records name it',
  }),
  input({
    name: 'config-keys',
    default: 'all',
    inConfigFile: false,
    meaning:
      'the only keys that the config file may have, for a reusable workflow that fixes the rest; comma or newline',
  }),
  input({
    name: 'clusters',
    inConfigFile: false,
    meaning:
      'every `cluster-name` of this release, by commas, a line for each wave: they share one comment, and one commit status that is as bad as the worst',
  }),
  input({
    name: 'deployment-record',
    default: 'false',
    allowed: ['true', 'false'],
    inConfigFile: false,
    meaning:
      'whether GitHub is told which digest runs in `environment` after the release; needs `artifact-metadata: write`',
  }),
  input({
    name: 'page',
    inConfigFile: false,
    meaning:
      'with `status`: a folder of the workspace that gets `index.html`, a page of open and past rollouts; each step with the same folder adds its cluster',
  }),
  input({
    name: 'page-history',
    default: 'this repository',
    inConfigFile: false,
    meaning:
      'with `page`: repositories whose past rollouts it shows, as `OWNER/NAME` or `OWNER/NAME@BRANCH`, by comma or newline; or `off`',
  }),
  input({
    name: 'github-token',
    // In words: the runner refuses an expression anywhere but in the default itself, the description included.
    default: "the job's token",
    actionDefault: GITHUB_TOKEN,
    secret: true,
    inConfigFile: false,
    meaning: 'token for the comment and the commit status; without it both are skipped with one warning',
  }),
  input({
    name: 'comment',
    default: 'auto',
    allowed: ['auto', ...BOOLEAN],
    meaning: 'whether the pull request gets a comment that follows the rollout',
  }),
  input({
    name: 'commit-status',
    default: 'auto',
    allowed: ['auto', ...BOOLEAN],
    meaning: 'whether the head commit gets a status',
  }),
  input({
    name: 'pod-logs',
    default: 'summary; off in public repositories',
    allowed: ['summary', 'comment', 'off'],
    meaning: 'where error lines of the canary, and the last lines of its failing pods, are shown',
  }),
  input({
    name: 'fail-on-rollback',
    default: 'true',
    allowed: BOOLEAN,
    meaning: 'whether a rollback fails the step',
  }),
  input({
    name: 'timeout',
    default: '5h',
    meaning: 'how long the whole rollout may take',
  }),
  input({ name: 'ready-timeout', default: '5m', meaning: 'how long pods may take to be ready' }),
  input({
    name: 'drain',
    default: '30s',
    meaning:
      'how long to wait, after the traffic has left the canary, before it is removed; shorter when metrics show that no requests arrive',
  }),
  input({
    name: 'no-data-timeout',
    default: '5m',
    meaning: 'how long missing data may hold a step before it is rolled back as "could not be judged"',
  }),
  input({
    name: 'allow',
    meaning:
      'rule ids of warnings to hide (docs/reference/rules.md), and pre-flight errors to downgrade to warnings, as the error names them: `NetworkPolicy/deny-all`, `drift`; comma or newline',
  }),
  input({
    name: 'copy',
    default: 'those that the credentials may copy',
    meaning:
      'kinds of policies of which the canary must get copies, removed at the end, such as `NetworkPolicy` (all of them: docs/guides/network-policies.md); comma or newline',
  }),
  input({
    name: 'promote-at',
    default: '100',
    meaning:
      '`100`: all traffic to the canary, then stable is updated; `last-step`: stable is updated in place while the canary has the last weight, without a second full set of pods',
  }),
  input({
    name: 'until',
    meaning:
      'one of the weights, or `promotion`: the job ends there as `paused`, for a later job to `resume`; for `resume` itself only the input counts, not the config file',
  }),
  input({
    name: 'hold',
    default: '1h',
    meaning:
      'how long the rollout may be paused, at most `24h`; then it is rolled back, or, after `until: promotion`, brought to the safe end that fits what stable runs',
  }),
  input({
    name: 'lock-wait',
    default: '0s',
    meaning: 'how long to wait for another rollout of the Deployment, instead of being rejected at once',
  }),
  input({
    name: 'on-cancel',
    default: 'rollback',
    allowed: ['rollback', 'keep'],
    meaning: 'what a cancelled workflow run does: `rollback` returns the traffic, `keep` leaves the rollout `paused`',
  }),
  input({
    name: 'on-expired',
    default: 'resume',
    allowed: ['resume', 'rollback'],
    meaning:
      'what a run does that finds a rollout of the same image whose runner died: `resume` goes on with its evidence, `rollback` returns its traffic first and starts anew',
  }),
  input({
    name: 'watchdog-image',
    default: 'off',
    inConfigFile: false,
    meaning:
      'image with kubectl and a shell, pinned by `@sha256:…`: a Job in the cluster that returns the traffic when the runner falls silent',
  }),
  input({
    name: 'watchdog-service-account',
    inConfigFile: false,
    meaning: 'ServiceAccount of that Job, needed with `watchdog-image`; `command: plan` prints the Role it must have',
  }),
  input({
    name: 'watchdog-after',
    default: '60s',
    inConfigFile: false,
    meaning: 'how long the runner may be silent before the watchdog acts, from `30s`, which is how long a lock lasts',
  }),
  input({
    name: 'approvers',
    default: 'whoever may send commands',
    meaning: 'logins that may approve a step with `approval`, and `promote`; comma or newline',
  }),
  input({
    name: 'self-approval',
    default: 'true',
    allowed: BOOLEAN,
    meaning: 'whether who started the rollout may approve it',
  }),
  input({
    name: 'approval-timeout',
    default: '1h',
    meaning: 'how long a step waits for its approval; then the rollout is rolled back',
  }),
  input({
    name: 'odds',
    default: 'balanced',
    allowed: ODDS,
    meaning:
      'how sure a judgement on evidence must be: the canary is rolled back when it is 100 (`strict`), 30 (`balanced`) or 20 (`fast`) times likelier that it is worse than stable, and a weight is held from 10, 5 or 5 times on',
  }),
  input({
    name: 'require-evidence',
    meaning:
      'before it is promoted, the canary must be shown, at 95 %, not to fail so many times as often as stable: a multiple such as `3x`, from `1.1x` to `100x`',
  }),
  input({
    name: 'ignore-first',
    default: '0s',
    meaning: 'how long what a new pod counts is not judged, from when it is first seen: for pods that start cold',
  }),
  input({
    name: 'min-requests',
    default: '20',
    meaning:
      'user requests that the canary must have had in a step before the step ends; unless it is set, a step with too little traffic moves on, and the rollout as a whole needs so many',
  }),
  input({
    name: 'mode',
    default: 'decide',
    allowed: MODES,
    meaning:
      '`decide`, or `dry-run`: every metric is judged and reported, and none rolls the canary back; what else goes wrong still does',
  }),
  input({
    name: 'from',
    default: 'the whole workspace',
    inConfigFile: false,
    meaning:
      'what `migrate` reads: files, folders or patterns of the workspace, by comma or newline; or `cluster`, which also prints the order in which to leave Flagger or Argo Rollouts',
  }),
  ...RECEIVER_INPUTS,
];

export const inputNamed = (name: string): InputDefinition | null => INPUTS.find((one) => one.name === name) ?? null;

/** The text of action.yml: the meaning, the closed values, and what applies when not given. */
export const inputDescription = (definition: InputDefinition): string => {
  const sentence = `${definition.meaning.charAt(0).toUpperCase()}${definition.meaning.slice(1)}.`;
  const fallback = definition.default === null ? '' : ` Default: ${definition.default}.`;
  const allowed = definition.allowed === null ? '' : ` One of: ${definition.allowed.join(', ')}.`;
  return `${sentence}${allowed}${fallback}`;
};
