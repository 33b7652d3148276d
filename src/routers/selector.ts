// Blue-green without a router: the Service's own selector points at one version or the other.
//
// The Service is never without endpoints. One patch changes all keys, and the EndpointSlice controller replaces the old
// endpoints by the new ones in one update of the slice (kubernetes/endpointslice@daa4d01, reconciler.go, `finalize`).
import type { Finding } from '../findings/finding.ts';
import { asKind } from '../kube/objects/built-in.ts';
import type { FencingToken } from '../kube/objects/fencing-tokens.ts';
import { addAt, jsonPatch, type Operation, pointerPart, removeAt, testOf } from '../kube/objects/json-patch.ts';
import {
  ENDPOINT_SLICE,
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  objectRef,
  type Request,
  refKey,
  refText,
  SERVICE,
} from '../kube/objects/objects.ts';
import { type Labels, serviceSelector } from '../kube/objects/selecting.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Target } from '../rollout/model/plan.ts';
import { type Verification, weightOnly } from '../rollout/model/traffic.ts';
import { canonical } from '../util/shape.ts';
import { ALL_TRAFFIC, type Arm, ok, problem, type Result } from '../util/units.ts';
import { objectFindings, routeFinding } from './base/findings.ts';
import { tokenTest } from './base/patches.ts';
import { readyEndpoints } from './replicas.ts';

const serviceRef = ({ namespace, service }: Target): ObjectRef => objectRef(SERVICE, namespace, service ?? '');
const slicesRef = ({ namespace, service }: Target): ListRef =>
  listRef(ENDPOINT_SLICE, namespace, `kubernetes.io/service-name=${service ?? ''}`);

const selectorFor = ({ selectors }: Target, arm: Arm): Labels => selectors?.[arm] ?? {};

const selectorIn = (cache: ObjectCache, target: Target): Labels | null => {
  const service = objectIn(cache, serviceRef(target));
  return service && (serviceSelector(service)?.matchLabels ?? null);
};

/** The keys in which the two selectors differ. No other key is ever written. */
const ownedKeys = (target: Target): readonly string[] => {
  const [stable, canary] = [selectorFor(target, 'stable'), selectorFor(target, 'canary')];
  return Object.keys({ ...stable, ...canary }).filter((key) => stable[key] !== canary[key]);
};

/** `add` before `remove` makes the patch repeatable: removing an absent key is an error. */
const pointAt = (target: Target, arm: Arm): readonly Operation[] =>
  ownedKeys(target).flatMap((key) => {
    const [path, value] = [`/spec/selector/${pointerPart(key)}`, selectorFor(target, arm)[key]];
    return value === undefined ? [addAt(path, ''), removeAt(path)] : [addAt(path, value)];
  });

const selectedArm = (cache: ObjectCache, target: Target): Result<Arm, string> => {
  const [ref, found] = [serviceRef(target), selectorIn(cache, target)];
  if (objectIn(cache, ref) === null) return problem(`${refText(ref)} does not exist`);
  if (found === null) return problem(`${refText(ref)} has no selector`);
  if (canonical(found) === canonical(selectorFor(target, 'canary'))) return ok('canary');
  // Keys that others have changed are theirs, and a rollback must not wait for them.
  return ownedKeys(target).every((key) => found[key] === selectorFor(target, 'stable')[key])
    ? ok('stable')
    : problem(`the selector of ${refText(ref)} is neither stable's nor the canary's`);
};

const plan: TrafficRouter['plan'] = (cache, target, want, guard) => {
  if (want.cohort !== null || want.mirror > 0)
    return problem('`route: selector` does not support header routing, cookie routing or mirroring');
  if (want.canary !== 0 && want.canary !== ALL_TRAFFIC) return problem('`route: selector` only has weights 0 and 100');
  const [ref, wanted, now] = [
    serviceRef(target),
    want.canary === 0 ? 'stable' : 'canary',
    selectedArm(cache, target),
  ] as const;
  if (!now.ok) return now;
  if (now.value === wanted) return ok([]);
  const from = selectorFor(target, now.value);
  // With a key that somebody added or changed, the switched selector might match no pod.
  if (canonical(selectorIn(cache, target)) !== canonical(from))
    return problem(`the selector of ${refText(ref)} was changed after the pre-flight checks`);
  // A Service has no generation, so the selector itself is tested.
  const guards = [
    tokenTest(ref, guard.holder),
    testOf('/metadata/uid', objectIn(cache, ref)?.metadata.uid ?? ''),
    testOf('/spec/selector', from),
  ];
  return ok([jsonPatch(ref, [...guards, ...pointAt(target, wanted)])]);
};

const backToStable = (target: Target, token: FencingToken): Request =>
  jsonPatch(serviceRef(target), [tokenTest(serviceRef(target), token), ...pointAt(target, 'stable')]);

/** Whether a key still has the canary's value. A selector that somebody pointed elsewhere is left alone. */
const isSwitched = (cache: ObjectCache, target: Target): boolean => {
  const found = selectorIn(cache, target);
  return found !== null && ownedKeys(target).some((key) => found[key] === selectorFor(target, 'canary')[key]);
};

const verify: TrafficRouter['verify'] = (cache, target, want) => {
  const pending = (waitingFor: string): Verification => ({ kind: 'pending', waitingFor });
  const [wanted, now] = [want.canary === 0 ? 'stable' : 'canary', selectedArm(cache, target)];
  if (!now.ok || now.value !== wanted) return pending(`Service ${target.service} to select the ${wanted} pods`);
  const { canary, others } = readyEndpoints(listIn(cache, slicesRef(target)), target);
  const isDone = wanted === 'stable' ? canary === 0 : canary > 0 && others === 0;
  return isDone
    ? { kind: 'reached', rung: 'V1' }
    : pending(`the endpoints of Service ${target.service} to switch (${canary} canary, ${others} stable)`);
};

/** Annotations that make a cloud load balancer send to pod IPs. Its new targets get traffic only after a health check. */
const POD_TARGETS: readonly (readonly [annotation: string, value: RegExp])[] = [
  ['service.beta.kubernetes.io/aws-load-balancer-nlb-target-type', /^ip$/],
  ['service.beta.kubernetes.io/aws-load-balancer-type', /^nlb-ip$/],
  ['alb.ingress.kubernetes.io/target-type', /^ip$/],
  ['cloud.google.com/neg-status', /./],
];

/** Service settings with which clients do not follow the endpoints at once. */
const delayWarnings = (ref: ObjectRef, service: KubeObject): readonly Finding[] => {
  const spec = asKind('Service', service).spec ?? {};
  const warning = (text: string, advice: string): Finding =>
    routeFinding('selector-switch-delayed', { ref }, text, advice);
  const local = (['externalTrafficPolicy', 'internalTrafficPolicy'] as const).filter((key) => spec[key] === 'Local');
  const targets = POD_TARGETS.filter(([key, value]) => value.test(service.metadata.annotations?.[key] ?? ''));
  return [
    ...local.map((key) =>
      warning(
        ` has \`${key}: Local\`, so requests fail on nodes that have no pod of the selected version`,
        `Set \`${key}: Cluster\`, or use a router that splits by weight.`,
      ),
    ),
    ...targets
      .slice(0, 1)
      .map(([key]) =>
        warning(
          ` is behind a load balancer that sends to pod IPs (${key}). After a switch, requests can fail until the new targets pass their health checks`,
          'Use node targets, or a router that splits by weight.',
        ),
      ),
    ...(spec.clusterIP === 'None'
      ? [
          warning(
            ' is headless, so clients stay on their version until they resolve its name again',
            "Set `drain` to at least the clients' DNS cache time.",
          ),
        ]
      : []),
  ];
};

const check: TrafficRouter['check'] = (cache, target) => {
  const ref = serviceRef(target);
  const object = objectIn(cache, ref);
  if (object === null) return [routeFinding('route-missing', { ref }, ' does not exist')];
  if (serviceSelector(object) === null) return [routeFinding('route-unreadable', { ref }, ' has no spec.selector')];
  const overlap = routeFinding(
    'selector-overlap',
    { ref },
    ' selects the pods of both versions, so its selector cannot switch between them',
    "Add a label to its selector that only stable's pods have.",
  );
  return [
    ...objectFindings({ ref, object }),
    ...(ownedKeys(target).length === 0 ? [overlap] : []),
    ...delayWarnings(ref, object),
  ];
};

/** Its only route is the Service. Both selectors are in the target, so the watchdog's patch can be made at any weight. */
export const selector: TrafficRouter = {
  name: 'selector',
  title: "Blue-green: the Service's selector",
  kinds: [],
  abilities: {
    unit: 'requests',
    granularity: ALL_TRAFFIC,
    rung: 'V1',
    // As for `replicas`: kube-proxy follows EndpointSlices within a second.
    settleMs: 2000,
    zeroWeightEntry: false,
    allTraffic: true,
    header: false,
    cookie: false,
    mirror: false,
  },
  writes: ['the keys of `spec.selector` in which the versions differ'],
  permissions: [
    { group: '', resource: 'services', verbs: ['get', 'patch'], why: "switch the Service's selector" },
    {
      group: 'discovery.k8s.io',
      resource: 'endpointslices',
      verbs: ['list'],
      why: "check that the Service's endpoints have switched",
    },
  ],
  candidates: () => [],
  leadsTo: () => null,
  reads: (target) => [serviceRef(target), slicesRef(target)],
  check,
  original: () => null,
  current: (cache, target) => {
    const now = selectedArm(cache, target);
    return now.ok ? ok(weightOnly(now.value === 'canary' ? ALL_TRAFFIC : 0)) : now;
  },
  plan,
  wayBack: (cache, target, guard) => (isSwitched(cache, target) ? [backToStable(target, guard.wayBack)] : []),
  returns: (cache, target, guard) => (selectorIn(cache, target) === null ? [] : [backToStable(target, guard.wayBack)]),
  restore: (cache, target, _original, guard) => (isSwitched(cache, target) ? [backToStable(target, guard.holder)] : []),
  verify,
  // The map is atomic: field managers and GitOps tools own all of it or nothing.
  fields: (_cache, target) => ({ [refKey(serviceRef(target))]: ['spec.selector'] }),
};
