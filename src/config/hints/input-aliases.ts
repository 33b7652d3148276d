import { INPUTS } from '../inputs/inputs.ts';
import { nearest } from '../text/words.ts';

/** What other tools that deploy call their settings, without capitals and marks, and what takes their place. */
const INSTEAD: readonly (readonly [names: RegExp, advice: string])[] = [
  // https://github.com/Azure/k8s-deploy/blob/main/action.yml
  [/^percentage$/, "Use `weights` to set the canary's share of traffic"],
  [/^trafficsplitmethod$/, 'Use `route` to choose how traffic is split'],
  [/^baselineandcanaryreplicas$/, 'Use `canary-replicas`'],
  [
    /^(?:privatecluster|resourcegroup)$/,
    'Remove it. The runner connects directly to the API server in `kubeconfig`, so a private cluster needs a runner inside its network',
  ],
  [/^action$/, 'Use `command` to choose the operation'],
  [/^(?:stepweights?|maxweight|canaryweight)$/, 'List the weight of each step, such as `weights: 10, 20, 50`'],
  [
    /^(?:(?:image)?tag|version|registry|repository|imagename)$/,
    'Use the full reference, as `image: REGISTRY/NAME:TAG`',
  ],
  [/^container(?:name)?$/, 'Use `image: CONTAINER=IMAGE`'],
  [/^(?:name|app(?:name)?|workload|release(?:name)?|deploymentname)$/, 'Use `deployment` to name the workload'],
  [/^(?:chart|values?(?:files?)?)$/, 'Put your `helm upgrade` arguments in `helm`'],
  [/^(?:ingress|httproute|virtualservice)(?:name)?$/, 'Use `route: KIND/NAME` to name the object that splits traffic'],
  [/^dryrun$/, 'Use `command: plan` to run all checks without changing anything'],
  [/^(?:wait|atomic|autorollback)$/, 'Remove it. The action always waits for the rollout, and rolls back on failure'],
  [
    /^(?:kubeconfig(?:data|file|path|base64)|base64kubeconfig)$/,
    'Use `kubeconfig`, which accepts a path, YAML or base64',
  ],
  [/^(?:prometheus(?:url|address|server)|metricsserver)$/, "Use `prometheus` for the metrics provider's URL"],
  // https://github.com/danielgormly/drone-plugin-kube/issues/10
  [
    /^(?:kube(?:rnetes)?|k8s|cluster|api)?(?:server(?:url)?|host|ca(?:cert|data)?|cert(?:ificate)?(?:authority)?(?:data)?)$|^(?:kube(?:rnetes)?|k8s|cluster)(?:url|token|secret)$/,
    "Put the cluster's URL, CA certificate and token in `kubeconfig`, as the quick start does",
  ],
  [/^token$/, 'Use `github-token` for GitHub, or `kubeconfig` for the cluster'],
];

/** Workflows make up names of their own, and a word in them says what they are about. */
const TOPICS: typeof INSTEAD = [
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

/** `. ADVICE` for an input of another tool; null if there is no advice. */
export const inputInstead = (name: string): string | null => {
  const bare = name.toLowerCase().replaceAll(/[-_]/g, '');
  const isTypo =
    nearest(
      name,
      INPUTS.map((one) => one.name),
    ) !== null;
  const found = [...INSTEAD, ...(isTypo ? [] : TOPICS)].find(([names]) => names.test(bare));
  return found === undefined ? null : `. ${found[1]}`;
};

// Keys of Flagger's and Argo Rollouts' metrics and steps, and of probes: https://docs.flagger.app/usage/metrics,
// https://argo-rollouts.readthedocs.io/en/stable/features/analysis/

const OF_METRIC: Readonly<Record<string, string>> = {
  interval: 'Did you mean `every`?',
  threshold: 'Set the healthy range with `min` and `max`',
  thresholdRange: 'Set `min` and `max` directly on the metric',
  successCondition: 'Set the healthy range with `min` and `max`',
  failureCondition: 'Set the healthy range with `min` and `max`',
  provider: "Set `query` on the metric, and the provider's URL in the `prometheus` input",
  templateRef: "Copy the template's `query` into the metric",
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

const OF_STEP: typeof OF_METRIC = {
  analysis: 'Use the `metrics` input, which applies to every step',
  setWeight: 'Did you mean `weight`?',
  pause: 'Set the duration as `interval`, next to `weight`',
  duration: 'Did you mean `interval`?',
  manual: 'Did you mean `approval`?',
};

const OF_CHECK: typeof OF_METRIC = {
  url: 'Did you mean `path`?',
  timeout: 'Did you mean `within`?',
  expect: 'Use `status` for a status code, or `body` for text',
};

const OF_LOAD: typeof OF_METRIC = {
  url: 'Use `path`, and the input `load-url` for the host',
  timeout: 'Did you mean `within`?',
  rps: 'Did you mean `rate`?',
  qps: 'Did you mean `rate`?',
  headers: 'Use the input `load-headers`',
  duration: 'Remove it. Requests are sent until the last step ends',
};

const ELSEWHERE = { load: OF_LOAD, metric: OF_METRIC, step: OF_STEP, check: OF_CHECK };

export type Listed = keyof typeof ELSEWHERE;

/** The same for a key of a metric, step or check. Each has its own table, so that the suggested key is valid there. */
export const keyInstead = (key: string, of: Listed): string | null =>
  Object.hasOwn(ELSEWHERE[of], key) ? `. ${ELSEWHERE[of][key]}` : null;
