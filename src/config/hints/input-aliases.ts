import { INPUTS } from '../inputs/inputs.ts';
import { nearest } from '../text/words.ts';

/** What other tools that deploy call their settings, without capitals and marks, and what takes their place. */
const INSTEAD: readonly (readonly [names: RegExp, advice: string])[] = [
  // https://github.com/Azure/k8s-deploy/blob/main/action.yml
  [/^percentage$/, 'the share of the canary is `weights` here'],
  [/^trafficsplitmethod$/, 'what splits the traffic is `route` here'],
  [/^baselineandcanaryreplicas$/, 'leave it out: the canary gets the pods that its share needs'],
  [
    /^(?:privatecluster|resourcegroup)$/,
    'leave it out: the runner itself has to reach the API server of `kubeconfig`, for a private cluster from within its network',
  ],
  [/^action$/, 'what the step does is `command` here'],
  [/^(?:stepweights?|maxweight|canaryweight)$/, 'write the share of each step as `weights: 10, 20, 50`'],
  [/^(?:(?:image)?tag|version|registry|repository|imagename)$/, 'write all of it as `image: REGISTRY/NAME:TAG`'],
  [/^container(?:name)?$/, 'write it before the image, as `image: CONTAINER=IMAGE`'],
  [/^(?:name|app(?:name)?|workload|release(?:name)?|deploymentname)$/, 'what is released is `deployment` here'],
  [/^(?:chart|values?(?:files?)?)$/, 'give what `helm template` prints as `manifest`'],
  [/^(?:ingress|httproute|virtualservice)(?:name)?$/, 'what splits the traffic is `route: KIND/NAME` here'],
  [/^dryrun$/, '`command: plan` makes every check and writes nothing'],
  [/^(?:wait|atomic|autorollback)$/, 'leave it out: the step always waits, and takes a bad version back'],
  [
    /^(?:kubeconfig(?:data|file|path|base64)|base64kubeconfig)$/,
    '`kubeconfig` takes a path, the content or its base64',
  ],
  [/^(?:prometheus(?:url|address|server)|metricsserver)$/, 'the address of the store is `prometheus` here'],
  // https://github.com/danielgormly/drone-plugin-kube/issues/10
  [
    /^(?:kube(?:rnetes)?|k8s|cluster|api)?(?:server(?:url)?|host|ca(?:cert|data)?|cert(?:ificate)?(?:authority)?(?:data)?)$|^(?:kube(?:rnetes)?|k8s|cluster)(?:url|token|secret)$/,
    'address, certificate and token of the cluster belong into `kubeconfig`, as the quick start writes one',
  ],
  [/^token$/, 'that of GitHub is `github-token`, and that of the cluster belongs into `kubeconfig`'],
];

/** Workflows make up names of their own, and a word in them says what they are about. */
const TOPICS: typeof INSTEAD = [
  [
    /insecure|skiptls|tlsverify|verifyssl/,
    "certificates are always checked; give the store's as `prometheus-ca`, and the cluster's in `kubeconfig`",
  ],
  [/threshold|errorrate|successrate|latency|query/, 'what is judged, and its limits, are `metrics` here'],
  [/percent|weight|traffic/, 'the share of the canary is `weights` here'],
  [/duration|window|bake|soak|pause|waittime/, 'how long each share is held is `interval` here'],
  [/health|smoke|probe/, 'what the canary has to answer is `checks` here'],
  [/replicas/, 'leave it out: the canary gets the pods that its share needs'],
  [/^prometheus(?:token|bearer|user|password|auth)/, 'credentials of the store are `prometheus-headers` here'],
];

/** `; ADVICE` for an input that is none of ours; null: nothing is known of it. */
export const inputInstead = (name: string): string | null => {
  const bare = name.toLowerCase().replaceAll(/[-_]/g, '');
  const isTypo =
    nearest(
      name,
      INPUTS.map((one) => one.name),
    ) !== null;
  const found = [...INSTEAD, ...(isTypo ? [] : TOPICS)].find(([names]) => names.test(bare));
  return found === undefined ? null : `; ${found[1]}`;
};

// Keys of Flagger's and Argo Rollouts' metrics and steps, and of probes: https://docs.flagger.app/usage/metrics,
// https://argo-rollouts.readthedocs.io/en/stable/features/analysis/

const OF_METRIC: Readonly<Record<string, string>> = {
  interval: 'did you mean `every`?',
  threshold: 'write the least that is healthy as `min`, the most as `max`',
  thresholdRange: 'write its `min` and `max` here',
  successCondition: 'write the least that is healthy as `min`, the most as `max`',
  failureCondition: 'write the least that is healthy as `min`, the most as `max`',
  provider: 'write its `query` here, and its address as the input `prometheus`',
  templateRef: 'write the `query` of that template here',
  errors: 'did you mean `failures`?',
  total: 'did you mean `requests`?',
  count: 'it is measured as long as a weight is held',
  initialDelay: 'the input `ignore-first` leaves out what new pods count at first',
  consecutiveErrorLimit: 'a store that does not answer is waited for, as long as the input `no-data-timeout` says',
  address: 'the address of the store is the input `prometheus`',
  window: 'write the time into the query, as `[5m]` or `[{{window}}]`',
  alert: 'did you mean `name`?',
  expr: 'write it as `query`, and its comparison as `min` or `max`',
  for: '`failure-limit` says how many bad measurements are tolerated',
  timeout: 'leave it out: a store that does not answer is waited for, as long as the input `no-data-timeout` says',
};

const OF_STEP: typeof OF_METRIC = {
  analysis: 'the input `metrics` is judged in every step',
  setWeight: 'did you mean `weight`?',
  pause: 'write its duration as `interval` beside `weight`',
  duration: 'did you mean `interval`?',
  manual: 'did you mean `approval`?',
};

const OF_CHECK: typeof OF_METRIC = {
  url: 'did you mean `path`?',
  timeout: 'did you mean `within`?',
  expect: 'write a code as `status`, a text as `body`',
};

const ELSEWHERE = { metric: OF_METRIC, step: OF_STEP, check: OF_CHECK };

export type Listed = keyof typeof ELSEWHERE;

/** The same for a key of a metric, a step or a check. Each has its own: advice for another would be refused in turn. */
export const keyInstead = (key: string, of: Listed): string | null =>
  Object.hasOwn(ELSEWHERE[of], key) ? `; ${ELSEWHERE[of][key]}` : null;
