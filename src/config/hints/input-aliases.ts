import { INPUT_NAMES } from '../inputs/inputs.ts';
import { findClosestName } from '../text/words.ts';

/**
 * Input names of other deployment tools, lowercased and without `-` or `_`, with advice on which input to use instead.
 */
const ADVICE_BY_ALIAS: readonly (readonly [names: RegExp, advice: string])[] = [
  // The first entries of this table are input names of the Azure/k8s-deploy action:
  // https://github.com/Azure/k8s-deploy/blob/main/action.yml
  [/^percentage$/, "Use `weights` to set the canary's share of traffic"],
  [/^trafficsplitmethod$/, 'Use `route` to choose how traffic is split'],
  [/^baselineandcanaryreplicas$/, 'Use `canary-replicas`'],
  [
    /^(?:privatecluster|resourcegroup)$/,
    'Remove it. The runner connects directly to the API server in `kubeconfig`, so a private cluster needs a runner inside its network',
  ],
  [/^action$/, 'Use `command` to choose the operation'],
  [
    /^(?:canary)?analysis$/,
    'Put its metrics in `metrics`. To convert a whole Flagger Canary, use the `migrate` command',
  ],
  [/^(?:stepweights?|maxweight|canaryweight)$/, 'List the weight of each step, such as `weights: 10, 20, 50`'],
  [
    /^(?:(?:image)?tag|version|registry|repository|imagename)$/,
    'Use the full reference, as `image: REGISTRY/NAME:TAG`',
  ],
  [/^container(?:name)?$/, 'Use `image: CONTAINER=IMAGE`'],
  [/^(?:name|app(?:name)?|workload|release(?:name)?|deploymentname)$/, 'Use `deployment` to name the workload'],
  [/^(?:chart|values?(?:files?)?)$/, 'Put your `helm upgrade` arguments in `helm`'],
  [/^(?:ingress|httproute|virtualservice)(?:name)?$/, 'Use `route: KIND/NAME` to name the object that splits traffic'],
  [/^dryrun$/, 'Use the `plan` command to run all checks without changing anything'],
  [/^(?:wait|atomic|autorollback)$/, 'Remove it. The action always waits for the rollout, and rolls back on failure'],
  [
    /^(?:kubeconfig(?:data|file|path|base64)|base64kubeconfig)$/,
    'Use `kubeconfig`, which accepts a path, YAML or base64',
  ],
  [/^(?:prometheus(?:url|address|server)|metricsserver)$/, "Use `prometheus` for the metrics provider's URL"],
  // Some tools take the cluster's URL, CA certificate and token as separate settings:
  // https://github.com/danielgormly/drone-plugin-kube/issues/10
  [
    /^(?:kube(?:rnetes)?|k8s|cluster|api)?(?:server(?:url)?|host|ca(?:cert|data)?|cert(?:ificate)?(?:authority)?(?:data)?)$|^(?:kube(?:rnetes)?|k8s|cluster)(?:url|token|secret)$/,
    "Put the cluster's URL, CA certificate and token in `kubeconfig`, as the quick start does",
  ],
  [/^token$/, 'Use `github-token` for GitHub, or `kubeconfig` for the cluster'],
];

/**
 * Advice for unknown input names that contain a keyword, such as `percent`. The keyword shows which real input to
 * recommend.
 */
const ADVICE_BY_KEYWORD: typeof ADVICE_BY_ALIAS = [
  [
    /insecure|skiptls|tlsverify|verifyssl/,
    "TLS certificates are always verified. Put the CA for Prometheus in `prometheus-ca`, and the cluster's CA in `kubeconfig`",
  ],
  [/threshold|errorrate|successrate|latency|query/, 'Use `metrics` to define the analysis and its thresholds'],
  [/percent|weight|traffic/, "Use `weights` to set the canary's share of traffic"],
  [/duration|window|bake|soak|pause|waittime/, 'Use `interval` to set how long each step lasts'],
  [/health|smoke|probe/, 'Use `checks` for smoke tests'],
  [/replicas/, 'Remove it. The canary is scaled to match its weight'],
  [/^prometheus(?:token|bearer|user|password|auth)/, 'Use `prometheus-headers` for Prometheus credentials'],
];

/**
 * Returns advice to append to the error for an unknown input that comes from another tool. The text starts with a full
 * stop. Returns null if there is no advice.
 */
export const findInputAliasAdvice = (name: string): string | null => {
  const normalisedName = name.toLowerCase().replaceAll(/[-_]/g, '');
  const isTypo = findClosestName(name, INPUT_NAMES) !== null;
  const candidates = isTypo ? ADVICE_BY_ALIAS : [...ADVICE_BY_ALIAS, ...ADVICE_BY_KEYWORD];
  const match = candidates.find(([names]) => names.test(normalisedName));
  return match === undefined ? null : `. ${match[1]}`;
};

// These tables give advice for keys copied from probes, or from the metrics and steps of Flagger
// (https://docs.flagger.app/usage/metrics) and Argo Rollouts
// (https://argo-rollouts.readthedocs.io/en/stable/features/analysis/).

const METRIC_KEY_ADVICE: Readonly<Record<string, string>> = {
  interval: 'Did you mean `every`?',
  threshold: 'Set the healthy range with `min` and `max`',
  successCondition: 'Set the healthy range with `min` and `max`',
  failureCondition: 'Set the healthy range with `min` and `max`',
  provider: "Set `query` on the metric, and the provider's URL in the `prometheus` input",
  errors: 'Did you mean `failures`?',
  total: 'Did you mean `requests`?',
  count: 'Remove it. Metrics are measured throughout each step',
  initialDelay: "Use the `ignore-first` input to skip a new pod's warm-up",
  consecutiveErrorLimit: 'Remove it. Provider errors are retried until `no-data-timeout`',
  address: "Set the provider's URL in the `prometheus` input",
  window: 'Put the range in the query, as `[5m]` or `[{{window}}]`',
  alert: 'Did you mean `name`?',
  expr: 'Put the expression in `query`, and its threshold in `min` or `max`',
  for: 'Use `failure-limit` to tolerate failed measurements',
  timeout: 'Remove it. Provider errors are retried until `no-data-timeout`',
};

const STEP_KEY_ADVICE: typeof METRIC_KEY_ADVICE = {
  analysis: 'Use the `metrics` input, which applies to every step',
  setWeight: 'Did you mean `weight`?',
  pause: 'Set the duration as `interval`, next to `weight`',
  duration: 'Did you mean `interval`?',
  manual: 'Did you mean `approval`?',
};

const CHECK_KEY_ADVICE: typeof METRIC_KEY_ADVICE = {
  url: 'Did you mean `path`?',
  timeout: 'Did you mean `within`?',
  expect: 'Use `status` for a status code, or `body` for text',
};

const LOAD_KEY_ADVICE: typeof METRIC_KEY_ADVICE = {
  url: 'Use `path`, and the input `load-url` for the host',
  timeout: 'Did you mean `within`?',
  rps: 'Did you mean `rate`?',
  qps: 'Did you mean `rate`?',
  headers: 'Use the input `load-headers`',
  duration: 'Remove it. Requests are sent until the last step ends',
};

const KEY_ADVICE_BY_ENTRY_KIND = {
  load: LOAD_KEY_ADVICE,
  metric: METRIC_KEY_ADVICE,
  step: STEP_KEY_ADVICE,
  check: CHECK_KEY_ADVICE,
};

export type ListEntryKind = keyof typeof KEY_ADVICE_BY_ENTRY_KIND;

/**
 * Returns advice for an unknown key that was copied from another tool into a metric, step, check or `load` entry. Each
 * kind of entry has its own table, so that the suggested key is valid there.
 */
export const findKeyAliasAdvice = (key: string, entryKind: ListEntryKind): string | null =>
  Object.hasOwn(KEY_ADVICE_BY_ENTRY_KIND[entryKind], key) ? `. ${KEY_ADVICE_BY_ENTRY_KIND[entryKind][key]}` : null;
