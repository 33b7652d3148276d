import { type Finding, finding } from '../../findings/finding.ts';
import { changedPaths } from '../../kube/objects/changed-paths.ts';
import { type KubeObject, type ObjectCache, objectIn, refText } from '../../kube/objects/objects.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import { type Fields, fieldsOf } from '../../util/shape.ts';
import { currentReplicaSet, deploymentIn, podsIn, replicaSetsIn } from '../../workloads/deployment/canary/arms.ts';
import { createSamplePod } from '../../workloads/deployment/canary/copy.ts';
import { controllerUid } from '../../workloads/deployment/read/discovery.ts';
import { containersOf, type Deployment, items, plain } from '../../workloads/deployment/read/shape.ts';

/** The parts of a pod that its template has too. */
interface PodParts {
  readonly annotations: unknown;
  readonly labels: unknown;
  readonly spec: unknown;
}

/** The volume of the service account's token has a random name. */
const steady = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value ?? null).replace(/\bkube-api-access-[a-z0-9]{5}\b/g, 'kube-api-access')) as unknown;

/** Lists that admission may begin, so that what is added is reported by its name. */
const withLists = (spec: Fields): Fields => {
  const mounting = (containers: unknown) => items(containers).map((one) => ({ volumeMounts: [], env: [], ...one }));
  return {
    volumes: [],
    ...spec,
    containers: mounting(spec['containers']),
    initContainers: mounting(spec['initContainers']),
  };
};

const partsOf = (pod: Fields): PodParts => {
  const { annotations, labels } = fieldsOf(pod['metadata']);
  return {
    annotations: steady(annotations ?? {}),
    labels: steady(labels ?? {}),
    spec: steady(withLists(fieldsOf(pod['spec']))),
  };
};

/**
 * What every API server fills in for a pod, by place, with its built-in admission (ServiceAccount, Priority,
 * DefaultTolerationSeconds, LimitRanger). A template that came from the API server has the most of it already.
 */
const DEFAULTED = [
  /^annotations\[kubernetes\.io\/limit-ranger\]$/,
  /^spec\.(restartPolicy|terminationGracePeriodSeconds|dnsPolicy|securityContext|schedulerName|serviceAccount|serviceAccountName)$/,
  /^spec\.(enableServiceLinks|preemptionPolicy|priority|tolerations|imagePullSecrets|volumes\[kube-api-access\])$/,
  /^spec\.(initContainers|containers)\[[^\]]+\]\.(terminationMessagePath|terminationMessagePolicy|imagePullPolicy|resources(\..*)?)$/,
  /^spec\.(initContainers|containers)\[[^\]]+\]\.volumeMounts(\[kube-api-access\])?$/,
  /\.ports(\[[^\]]*\])?\.protocol$/,
  /Probe\.((timeout|period)Seconds|(success|failure)Threshold|httpGet\.(scheme|path))$/,
  /\.(defaultMode|fieldRef\.apiVersion|hostPath\.type)$/,
] as const;

const isDefaulted = (path: string): boolean => DEFAULTED.some((pattern) => pattern.test(path));

/** The places that admission made different. */
const changesOf = (sent: Fields, admitted: Fields): readonly string[] => {
  const [before, after] = [partsOf(sent), partsOf(admitted)];
  return (['annotations', 'labels', 'spec'] as const).flatMap((part) => changedPaths(before[part], after[part], part));
};

/** Each pod has these of its own: its node, its name in its labels. */
const OF_A_POD = /^(spec\.(nodeName|hostname)|labels\.pod-template-hash|labels\.controller-revision-hash)$/;

const namesOf = (spec: unknown): ReadonlySet<string> => new Set(containersOf(fieldsOf(spec)).map(({ name }) => name));

const without = (names: ReadonlySet<string>, others: ReadonlySet<string>): readonly string[] =>
  [...names].filter((name) => !others.has(name)).sort();

interface Compared {
  readonly where: string;
  /** What was sent, and what the API server answered it would create. */
  readonly sent: Fields;
  readonly admitted: KubeObject;
  readonly stable: Deployment;
  /** A pod of stable's current template; null: none was read. */
  readonly pod: KubeObject | null;
}

const compared = ({ target }: Situation, cache: ObjectCache): Compared | null => {
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return null;
  const sample = createSamplePod(stable, target);
  const admitted = objectIn(cache, sample.ref);
  if (admitted === null) return null;
  const current = currentReplicaSet(replicaSetsIn(cache, target, 'stable'))?.metadata.uid ?? null;
  const pod = podsIn(cache, target, 'stable').find((one) => current !== null && controllerUid(one) === current) ?? null;
  return { where: refText(sample.ref), sent: fieldsOf(sample.body), admitted, stable, pod };
};

const list = (names: readonly string[]): string =>
  names.length <= 10
    ? names.map(plain).join(', ')
    : `${names.slice(0, 10).map(plain).join(', ')} and ${names.length - 10} more`;

/** Reported only by `plan`: a sidecar that stable has too is harmless. */
const injected = ({ spec }: Situation, { where, sent, admitted }: Compared): readonly Finding[] => {
  const names = without(namesOf(admitted['spec']), namesOf(sent['spec']));
  if (names.length === 0 || spec.command !== 'plan') return [];
  const verb = names.length === 1 ? 'is' : 'are';
  const message = `${list(names)} ${verb} also injected into the canary's pods. Pod readiness includes ${names.length === 1 ? 'it' : 'them'}, and images are set by container name.`;
  return [finding('sidecar-injected', where, message)];
};

/** Injected into one version only: the comparison would be of different things. */
const uneven = ({ where, admitted, sent, stable, pod }: Compared): readonly Finding[] => {
  if (pod === null) return [];
  const inCanary = without(namesOf(admitted['spec']), namesOf(sent['spec']));
  const inStable = without(namesOf(pod['spec']), namesOf(stable.template['spec']));
  const lost = inStable.filter((name) => !inCanary.includes(name));
  const gained = inCanary.filter((name) => !inStable.includes(name));
  const advice = 'Check how the injector selects pods. Restart stable if its pods predate the injector.';
  const stableOnly = `Stable's pods have ${list(lost)} injected, but the canary's would not.`;
  const canaryOnly = `The canary's pods would have ${list(gained)} injected, but stable's do not.`;
  return [
    ...(lost.length === 0 ? [] : [finding('sidecar-stable-only', where, stableOnly, advice)]),
    ...(gained.length === 0 ? [] : [finding('sidecar-canary-only', where, canaryOnly, advice)]),
  ];
};

/** What a webhook changes in the copy that neither the API server fills in nor stable's pods have. Shown, not fought. */
const rewritten = ({ where, sent, admitted, stable, pod }: Compared): readonly Finding[] => {
  const inStable = new Set(pod === null ? [] : changesOf(stable.template, pod));
  const own = without(namesOf(admitted['spec']), namesOf(sent['spec']));
  const isInjected = (path: string): boolean => own.some((name) => path.includes(`ontainers[${name}]`));
  const paths = changesOf(sent, admitted).filter(
    (path) => !inStable.has(path) && !isInjected(path) && !isDefaulted(path) && !OF_A_POD.test(path),
  );
  if (paths.length === 0) return [];
  const message = `Admission modifies fields of the canary's pods that it did not modify for stable: ${list(paths)}.`;
  const advice = 'A mutating webhook causes this. The canary is analysed with these changes.';
  return [finding('admission-changes-canary', where, message, advice)];
};

/** What webhooks make of the canary's pods, from the answer to the dry run of one. */
export const sidecars: ClusterRule = {
  name: 'sidecars',
  reads: () => [],
  permissions: [],
  find: (situation, cache) => {
    const pair = compared(situation, cache);
    return pair === null ? [] : [...injected(situation, pair), ...uneven(pair), ...rewritten(pair)];
  },
};
