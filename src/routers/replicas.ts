import type { Finding } from '../findings/finding.ts';
import { asKind } from '../kube/objects/built-in.ts';
import { type FencingToken, markPath } from '../kube/objects/fencing-tokens.ts';
import { addAt, jsonPatch, type Operation, testOf } from '../kube/objects/json-patch.ts';
import {
  DEPLOYMENT,
  ENDPOINT_SLICE,
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  objectRef,
  refKey,
  refText,
  SERVICE,
} from '../kube/objects/objects.ts';
import { isUntouched } from '../kube/objects/pair.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Target } from '../rollout/model/plan.ts';
import { podShare, podsFor } from '../rollout/model/pod-share.ts';
import { type Traffic, type Verification, weightOnly } from '../rollout/model/traffic.ts';
import { kindOf } from '../rollout/model/workload-kind.ts';
import { formatWeight } from '../util/format.ts';
import { countOf, fieldsOf } from '../util/shape.ts';
import { type BasisPoints, type Json, ok, problem } from '../util/units.ts';
import { routeFinding } from './base/findings.ts';

const stableRef = (target: Target): ObjectRef => objectRef(DEPLOYMENT, target.namespace, target.deployment);
const canaryRef = (target: Target): ObjectRef => objectRef(DEPLOYMENT, target.namespace, target.canaryDeployment);
const serviceRef = (target: Target): ObjectRef | null =>
  target.service === null ? null : objectRef(SERVICE, target.namespace, target.service);
const slicesRef = (target: Target): ListRef | null =>
  target.service === null
    ? null
    : listRef(ENDPOINT_SLICE, target.namespace, `kubernetes.io/service-name=${target.service}`);

/** The API server defaults an absent count to 1. null: the Deployment does not exist, or the count is none. */
const replicasOf = (deployment: KubeObject | null): number | null => {
  if (deployment === null) return null;
  const replicas = asKind('Deployment', deployment).spec?.replicas;
  return replicas === undefined ? 1 : countOf(replicas);
};

/** Pods of the new version that are asked for: a pair that runs what it was found with has none. */
const canaryPods = (target: Target, canary: KubeObject | null): number =>
  canary === null || isUntouched(target, canary) ? 0 : (replicasOf(canary) ?? 0);

const startOf = (original: Json | undefined): number => countOf(fieldsOf(original)['stableReplicas']) ?? 0;

/** Pods of stable that shares are measured against: never fewer than at the start. */
const baseOf = (cache: ObjectCache, target: Target, original: Json | undefined): number =>
  Math.max(startOf(original), replicasOf(objectIn(cache, stableRef(target))) ?? 0);

/**
 * The share as the plan counts it. Where stable has grown since the start, the plan's step that asks for just so many
 * pods now: whole pods beside more stable ones give another share than the one that was planned.
 */
const plannedShare = (canary: number, stable: number, original: Json | undefined): BasisPoints => {
  const start = startOf(original);
  if (start > 0 && stable > start) {
    const near = Math.floor((canary * start) / stable);
    for (const pods of [near, near + 1]) {
      const share = podShare(pods, start);
      if (podsFor(share, stable) === canary) return share;
    }
  }
  return podShare(canary, stable);
};

const current: TrafficRouter['current'] = (cache, target, original) => {
  const stable = replicasOf(objectIn(cache, stableRef(target)));
  if (stable === null) return problem(`${refText(stableRef(target))} does not exist`);
  return ok(weightOnly(plannedShare(canaryPods(target, objectIn(cache, canaryRef(target))), stable, original)));
};

const unsupported = ({ cohort, mirror }: Traffic): string | null =>
  cohort === null && mirror === 0
    ? null
    : '`route: replicas` does not support header routing, cookie routing or mirroring';

const scale = (canary: KubeObject, target: Target, replicas: number, token: FencingToken): readonly Operation[] => [
  testOf(markPath('Deployment', token), token.value),
  ...(canary.metadata.uid === undefined ? [] : [testOf('/metadata/uid', canary.metadata.uid)]),
  testOf('/metadata/name', target.canaryDeployment),
  addAt('/spec/replicas', replicas),
];

const plan: TrafficRouter['plan'] = (cache, target, want, guard, original) => {
  const wrong = unsupported(want);
  if (wrong !== null) return problem(wrong);
  const stable = baseOf(cache, target, original);
  if (stable === 0) return problem(`${refText(stableRef(target))} has no replicas to share traffic with`);
  const replicas = podsFor(want.canary, stable);
  if (replicas === null)
    return problem(`\`route: replicas\` cannot reach ${formatWeight(want.canary)} because stable keeps all its pods`);
  const canary = objectIn(cache, canaryRef(target));
  if (canary === null) return replicas === 0 ? ok([]) : problem(`${refText(canaryRef(target))} does not exist`);
  return canaryPods(target, canary) === replicas
    ? ok([])
    : ok([jsonPatch(canaryRef(target), scale(canary, target, replicas, guard.holder))]);
};

/** The name prefix of a Deployment's pods. The API server truncates `generateName` to 58 characters. */
const podPrefix = (deployment: string): string => `${deployment}-`.slice(0, 58);

/** Ready pods in the Service's slices; a pod with two address families is in two of them. */
export const readyEndpoints = (
  slices: readonly KubeObject[],
  target: Target,
): { readonly canary: number; readonly others: number } => {
  const [canary, stable] = [podPrefix(target.canaryDeployment), podPrefix(target.deployment)];
  // A pair may be called `checkout` beside a stable `checkout-primary`.
  const isStables = (pod: string): boolean => stable.length > canary.length && pod.startsWith(stable);
  const ready = slices.flatMap((slice) =>
    (asKind('EndpointSlice', slice).endpoints ?? [])
      .filter(({ conditions }) => conditions?.ready !== false && conditions?.terminating !== true)
      .map(({ targetRef }) => targetRef?.name ?? ''),
  );
  const pods = [...new Set(ready)];
  const ofCanary = pods.filter((pod) => pod.startsWith(canary) && !isStables(pod)).length;
  return { canary: ofCanary, others: pods.length - ofCanary };
};

const readiness = (cache: ObjectCache, target: Target, canary: KubeObject | null, wanted: number): Verification => {
  const pending = (waitingFor: string): Verification => ({ kind: 'pending', waitingFor });
  const status = canary === null ? undefined : asKind('Deployment', canary).status;
  if (canary !== null && (status?.observedGeneration ?? 0) < (canary.metadata.generation ?? 0))
    return pending(`the Deployment controller to observe the update of ${refText(canaryRef(target))}`);
  const ready = status?.readyReplicas ?? 0;
  if (ready !== wanted) return pending(`${wanted} ready canary pods (currently ${ready})`);
  const slices = slicesRef(target);
  // A poll that left the slices out has only the Deployment's word.
  if (slices !== null && !cache.lists.has(refKey(slices))) return { kind: 'reached', rung: 'V1' };
  const endpoints = slices === null ? wanted : readyEndpoints(listIn(cache, slices), target).canary;
  return endpoints === wanted
    ? { kind: 'reached', rung: 'V2' }
    : pending(`${wanted} canary endpoints in Service ${target.service} (currently ${endpoints})`);
};

const verify: TrafficRouter['verify'] = (cache, target, want, original) => {
  const canary = objectIn(cache, canaryRef(target));
  const wanted = podsFor(want.canary, baseOf(cache, target, original));
  const replicas = canaryPods(target, canary);
  if (wanted === 0 && canary !== null && isUntouched(target, canary)) return { kind: 'reached', rung: 'V2' };
  return wanted === null || replicas !== wanted
    ? {
        kind: 'pending',
        waitingFor: `${refText(canaryRef(target))} to have ${wanted} replicas (currently ${replicas})`,
      }
    : readiness(cache, target, canary, wanted);
};

/** Service settings that make the traffic share differ from the pod share. */
const serviceWarnings = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const ref = serviceRef(target);
  const service = ref === null ? null : objectIn(cache, ref);
  if (ref === null || service === null) return [];
  const spec = asKind('Service', service).spec ?? {};
  const near = (field: string): Finding =>
    routeFinding(
      'replicas-topology',
      { ref },
      " uses topology-aware routing, so the canary's traffic share depends on where its pods run",
      `Remove \`${field}\` for the rollout, or use a router that splits by weight.`,
    );
  return [
    ...(spec.sessionAffinity === 'ClientIP'
      ? [
          routeFinding(
            'route-version-affinity',
            { ref },
            ' has sessionAffinity ClientIP, so clients stay on the version that served them first',
          ),
        ]
      : []),
    ...(spec.internalTrafficPolicy === 'Local' ? [near('internalTrafficPolicy: Local')] : []),
    ...(typeof spec.trafficDistribution === 'string' ? [near('trafficDistribution')] : []),
    ...(spec.publishNotReadyAddresses === true && spec.clusterIP !== 'None'
      ? [
          routeFinding(
            'replicas-not-ready-addresses',
            { ref },
            ' has publishNotReadyAddresses, so canary pods get traffic even when they are not ready',
            'Remove the field from this Service, and use a headless Service for peer discovery.',
          ),
        ]
      : []),
  ];
};

const check: TrafficRouter['check'] = (cache, target) => {
  const ref = stableRef(target);
  const stable = objectIn(cache, ref);
  const replicas = replicasOf(stable);
  if (stable === null) return [routeFinding('replicas-stable-missing', { ref }, ' does not exist')];
  if (replicas === null)
    return [routeFinding('route-unreadable', { ref }, ': spec.replicas is not a valid replica count')];
  if (replicas === 0) return [routeFinding('replicas-stable-empty', { ref }, ' has no replicas to share traffic with')];
  return serviceWarnings(cache, target);
};

/** The ratio of pods behind one Service, or behind none: what is split is connections, or what workers take from a queue. */
export const replicas: TrafficRouter = {
  name: 'replicas',
  title: 'Pod count: plain Services, and workers without a Service',
  kinds: [],
  abilities: {
    unit: 'pods',
    granularity: 1,
    rung: 'V2',
    // kube-proxy follows EndpointSlices within a second; its default minimum between two syncs is 1 s.
    settleMs: 2000,
    zeroWeightEntry: false,
    allTraffic: false,
    header: false,
    cookie: false,
    mirror: false,
  },
  writes: ['`spec.replicas` of the canary Deployment'],
  permissions: [
    { group: 'apps', resource: 'deployments', verbs: ['get', 'patch'], why: 'scale the canary' },
    {
      group: '',
      resource: 'services',
      verbs: ['get'],
      why: 'check the Service for session affinity and topology-aware routing',
    },
    {
      group: 'discovery.k8s.io',
      resource: 'endpointslices',
      verbs: ['list'],
      why: "check that canary pods are in the Service's endpoints",
    },
  ],
  candidates: () => [],
  leadsTo: () => null,
  reads: (target) =>
    [stableRef(target), canaryRef(target), serviceRef(target), slicesRef(target)].filter((ref) => ref !== null),
  check,
  original: (cache, target) => ({ stableReplicas: replicasOf(objectIn(cache, stableRef(target))) ?? 0 }),
  current,
  plan,
  wayBack: (cache, target, guard) => {
    const canary = objectIn(cache, canaryRef(target));
    return canaryPods(target, canary) === 0 || canary === null
      ? []
      : [jsonPatch(canaryRef(target), scale(canary, target, 0, guard.wayBack))];
  },
  returns: (cache, target, guard) => {
    const canary = objectIn(cache, canaryRef(target));
    return canary === null ? [] : [jsonPatch(canaryRef(target), scale(canary, target, 0, guard.wayBack))];
  },
  restore: () => [],
  verify,
  fields: (_cache, target) => ({
    [refKey(canaryRef(target))]: [
      'spec.replicas',
      // The user's own gets the new version by the patch that takes its pods out of the Service.
      ...(kindOf(target).canary !== 'borrowed' ? [] : ['spec.template.spec.containers[].image']),
    ],
  }),
};
