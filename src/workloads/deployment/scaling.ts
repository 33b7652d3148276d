// Finds the autoscaler of stable, and the patches that hold, raise and release it.

import { type Finding, finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { type Guard, markOn } from '../../kube/objects/fencing-tokens.ts';
import {
  addAt,
  annotationPath,
  jsonPatch,
  type Operation,
  pointerParts,
  removeAt,
  testOf,
  valueAt,
} from '../../kube/objects/json-patch.ts';
import {
  controllerOf,
  groupOf,
  HORIZONTAL_POD_AUTOSCALER,
  type KubeObject,
  type ObjectCache,
  objectIn,
  objectRef,
  type ReadRef,
  type Request,
  refText,
  SCALED_OBJECT,
} from '../../kube/objects/objects.ts';
import { copiedAnnotations, copiedLabels } from '../../kube/objects/tracking.ts';
import { MIN_REPLICAS } from '../../rollout/machine/sizing.ts';
import type { Autoscaler, CopiedResource, Target } from '../../rollout/model/plan.ts';
import type { Progress } from '../../rollout/model/rollout.ts';
import { canonical, fieldsOf, textOf } from '../../util/shape.ts';
import { type Json, ok, problem } from '../../util/units.ts';
import { DONE, guarded, pending, type Requests } from '../requests.ts';
import { type Discovery, isOfRollout } from './read/discovery.ts';
import { type Deployment, plain, toJson, without } from './read/shape.ts';

type Field = Autoscaler['fields'][number];
type Now = Field & { readonly now: Json };

export const MAX_REPLICAS = '/spec/maxReplicas';

export const autoscalerReads = ({ autoscaler }: Target): readonly ReadRef[] =>
  autoscaler === null ? [] : [autoscaler.ref];

const same = (one: Json, other: Json): boolean => canonical(one) === canonical(other);

/** A minimum that was raised further also keeps stable at its starting size. */
const isHeld = ({ path, now, held }: Now): boolean =>
  same(now, held) || (path === MIN_REPLICAS && typeof now === 'number' && typeof held === 'number' && now >= held);

/** The rollout wrote this value, now or before the load grew. */
const isOurs = ({ now, held, earlier = [] }: Now): boolean => [held, ...earlier].some((value) => same(now, value));

const fieldsNow = (object: KubeObject, { fields }: Autoscaler): readonly Now[] =>
  fields.map((field) => ({ ...field, now: toJson(valueAt(object, field.path)) }));

/** The last part of the pointer, as people call the field. */
const nameOf = (path: string): string => pointerParts(path).at(-1) ?? path;
const text = (value: Json): string => (value === null ? 'nothing' : JSON.stringify(value));

/** That nothing is there cannot be tested by its path; the version of the object stands for it. */
const testNow = (object: KubeObject, { path, now }: Now): Operation =>
  now === null ? testOf('/metadata/resourceVersion', object.metadata.resourceVersion ?? '') : testOf(path, now);

/** An object without annotations has no map to add one to: before the marks are on it, as in a dry run. */
const mapFor = (object: KubeObject, fields: readonly Now[]): readonly Operation[] =>
  object.metadata.annotations === undefined && fields.some(({ path }) => path.startsWith('/metadata/annotations/'))
    ? [addAt('/metadata/annotations', {})]
    : [];

/** Sets the held fields, testing what they were. One that was deleted meanwhile scales nothing any more. */
export const holdAutoscaler = (cache: ObjectCache, { autoscaler }: Target, guard: Guard): Requests => {
  if (autoscaler === null) return ok([]);
  const object = objectIn(cache, autoscaler.ref);
  if (object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  const open = fieldsNow(object, autoscaler).filter((field) => !isHeld(field));
  const changed = open.find(({ now, was }) => !same(now, was));
  if (changed !== undefined) {
    const { path, now, was } = changed;
    return problem(
      `${nameOf(path)} of ${refText(autoscaler.ref)} changed from ${text(was)} to ${text(now)} after the rollout was planned. Re-run the job.`,
    );
  }
  if (open.length === 0) return ok([]);
  const operations = open.flatMap((field) => [testNow(object, field), addAt(field.path, field.held)]);
  return ok([guarded(object, autoscaler.ref, guard, [...mapFor(object, open), ...operations])]);
};

/** Raises the held minimum. An autoscaler that needed no hold at the start gets the fencing token with the same patch. */
export const raiseAutoscaler = (cache: ObjectCache, { autoscaler }: Target, guard: Guard): Requests => {
  const object = autoscaler === null ? null : objectIn(cache, autoscaler.ref);
  if (autoscaler === null || object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  const [field] = fieldsNow(object, autoscaler).filter((one) => !isHeld(one));
  if (field === undefined) return ok([]);
  if (!isOurs(field) && !same(field.now, field.was))
    return problem(`it was changed to ${text(field.now)} outside this rollout`);
  const raise = [testNow(object, field), addAt(field.path, field.held)];
  if (markOn(object, guard.holder) !== null) return ok([guarded(object, autoscaler.ref, guard, raise)]);
  const annotations = { ...object.metadata.annotations, [guard.holder.key]: guard.holder.value };
  const unchanged = testOf('/metadata/resourceVersion', object.metadata.resourceVersion ?? '');
  return ok([jsonPatch(autoscaler.ref, [unchanged, ...raise, addAt('/metadata/annotations', annotations)])]);
};

/** Restores the fields that still have their pinned values. Fields that someone else changed are kept. */
export const releaseAutoscaler = (cache: ObjectCache, { autoscaler }: Target, guard: Guard): Requests => {
  if (autoscaler === null) return ok([]);
  const { ref } = autoscaler;
  const object = objectIn(cache, ref);
  if (object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  const ours = fieldsNow(object, autoscaler).filter(isOurs);
  if (ours.length === 0) return ok([]);
  if (markOn(object, guard.holder) !== guard.holder.value)
    return problem(`${refText(ref)} is not locked by this run, so it was not changed`);
  const operations = ours.flatMap((field) => [
    testOf(field.path, field.now),
    field.was === null ? removeAt(field.path) : addAt(field.path, field.was),
  ]);
  return ok([guarded(object, ref, guard, operations)]);
};

/** Describes the fields that were kept because someone else changed them. */
export const releaseNotes = (cache: ObjectCache, { autoscaler }: Target): readonly string[] => {
  const object = autoscaler === null ? null : objectIn(cache, autoscaler.ref);
  if (autoscaler === null || object === null) return [];
  return fieldsNow(object, autoscaler)
    .filter((field) => !isOurs(field) && !same(field.now, field.was))
    .map(
      ({ path, now, was, held }) =>
        `${nameOf(path)} of ${refText(autoscaler.ref)} was changed to ${text(now)} while the rollout had it pinned at ${text(held)}. The new value was kept; the original was ${text(was)}`,
    );
};

export const autoscalerProgress = (
  cache: ObjectCache,
  { autoscaler }: Target,
  stage: 'hold-autoscaler' | 'release-autoscaler',
): Progress => {
  const object = autoscaler === null ? null : objectIn(cache, autoscaler.ref);
  if (autoscaler === null || object === null) return DONE;
  const fields = fieldsNow(object, autoscaler);
  const isDone = stage === 'hold-autoscaler' ? fields.every(isHeld) : !fields.some(isOurs);
  const wanted = stage === 'hold-autoscaler' ? 'held' : 'released';
  return isDone ? DONE : pending(`${refText(autoscaler.ref)} to be ${wanted}`);
};

/**
 * Raises the minimum of the canary's own HorizontalPodAutoscaler to what the canary needs, or it would scale the canary
 * back down. [] when the canary has none, or it is high enough.
 */
export const raiseCanaryMinimum = (
  cache: ObjectCache,
  { companions }: Target,
  replicas: number,
  guard: Guard,
): readonly Request[] => {
  const ref = companions.find(({ ref: { kind } }) => kind === HORIZONTAL_POD_AUTOSCALER.kind)?.ref;
  const object = ref === undefined ? null : objectIn(cache, ref);
  if (ref === undefined || object === null || object.metadata.deletionTimestamp !== undefined) return [];
  const { spec } = asKind('HorizontalPodAutoscaler', object);
  const minimum = spec?.minReplicas ?? null;
  if ((minimum ?? 1) >= replicas || markOn(object, guard.holder) !== guard.holder.value) return [];
  const maximum = spec?.maxReplicas ?? replicas;
  return [
    guarded(object, ref, guard, [
      testNow(object, { path: MIN_REPLICAS, was: null, held: null, now: minimum }),
      addAt(MIN_REPLICAS, replicas),
      ...(maximum < replicas ? [addAt(MAX_REPLICAS, replicas)] : []),
    ]),
  ];
};

export interface Scaling extends Pick<Target, 'hpa'> {
  readonly autoscaler: Autoscaler | null;
  /** The canary's own copy of stable's HorizontalPodAutoscaler. */
  readonly companions: readonly CopiedResource[];
  readonly findings: readonly Finding[];
}

const PAUSED = 'autoscaling.keda.sh/paused';
/** KEDA scales to this count, holds it, and `paused` has no say (keda.sh/docs, Pausing autoscaling). */
const PAUSED_REPLICAS = 'autoscaling.keda.sh/paused-replicas';
/** Written by autoscaling/v1 in place of fields of v2. */
const OF_V1 = 'autoscaling.alpha.kubernetes.io/';

const NOTHING: Scaling = { autoscaler: null, companions: [], findings: [] };

/** Groups that a Deployment is, or was, in: the controller finds it by group and kind, whatever the version. */
const GROUPS = ['apps', 'extensions', ''];

const targets = (autoscaler: KubeObject, deployment: string): boolean => {
  const target = fieldsOf(fieldsOf(autoscaler['spec'])['scaleTargetRef']);
  const group = groupOf({ apiVersion: textOf(target['apiVersion']) ?? '' });
  // KEDA's default kind is Deployment.
  const kind = textOf(target['kind']) ?? 'Deployment';
  return kind === 'Deployment' && target['name'] === deployment && GROUPS.includes(group);
};

export type Scaler = { readonly kind: 'ScaledObject' | 'HorizontalPodAutoscaler'; readonly object: KubeObject };

/** What scales a Deployment. */
export const scalersOf = (discovery: Discovery, deployment: string): readonly Scaler[] => {
  const isOfKeda = ({ metadata }: KubeObject): boolean =>
    discovery.scaledObjects.some(({ metadata: { name } }) =>
      metadata.ownerReferences?.some((owner) => owner.kind === 'ScaledObject' && owner.name === name),
    );
  return [
    ...discovery.scaledObjects.map((object) => ({ kind: 'ScaledObject', object }) as const),
    // KEDA makes and removes its own HPA; what is said about the ScaledObject is true of it.
    ...discovery.autoscalers
      .filter((object) => !isOfKeda(object))
      .map((object) => ({ kind: 'HorizontalPodAutoscaler', object }) as const),
  ].filter(({ object }) => targets(object, deployment));
};

const whereOf = ({ request }: Discovery, { kind, object }: Scaler): string =>
  `${kind} ${request.namespace}/${object.metadata.name}`;

/** As `makePlan` counts the start: what is wanted, or more that is ready. */
const startOf = ({ replicas, status }: Deployment): number => Math.max(replicas, status.ready);

const heldBounds = (
  bounds: { readonly minimum: number | null; readonly maximum: number },
  start: number,
  unit: Discovery['request']['unit'],
): Autoscaler['fields'] => [
  ...((bounds.minimum ?? 1) < start ? [{ path: MIN_REPLICAS, was: bounds.minimum, held: start }] : []),
  // Where pods are the weight, one more pod of stable is another weight.
  ...(unit === 'pods' && bounds.maximum !== start ? [{ path: MAX_REPLICAS, was: bounds.maximum, held: start }] : []),
];

/** What the rollout could not hold: bounds that move stable whatever it does, or a controller that puts them back. */
const boundFindings = (
  discovery: Discovery,
  scaler: Scaler,
  { minimum, maximum, start }: { readonly minimum: number | null; readonly maximum: number; readonly start: number },
): readonly Finding[] => {
  const where = whereOf(discovery, scaler);
  const { name } = scaler.object.metadata;
  const owner = controllerOf(scaler.object);
  const changes = `has ${start} pods, and ${where}`;
  const stable = `Deployment ${discovery.request.namespace}/${discovery.request.deployment}`;
  const findings: Finding[] = [];
  if (maximum < start) {
    const message = `${stable} ${changes} allows at most ${maximum}, so stable is about to be scaled down.`;
    findings.push(finding('hpa-scaling-down', where, message, 'Wait for scaling to finish, or raise maxReplicas.'));
  }
  if (discovery.request.unit === 'pods' && (minimum ?? 1) > start) {
    const message = `${stable} ${changes} requires at least ${minimum}. Stable is about to be scaled up, which would change the weight.`;
    findings.push(finding('hpa-scaling-up', where, message, 'Wait for scaling to finish.'));
  }
  if (owner === undefined) return findings;
  const message = `${where} is owned by ${plain(`${owner.kind} ${owner.name}`)}, which would revert the minReplicas that the rollout pins.`;
  const advice = "Configure the owner to keep minReplicas at stable's current pod count during the release.";
  return [...findings, finding('hpa-owned', where, message, advice, { allow: `HorizontalPodAutoscaler/${name}` })];
};

/** The copy starts at one pod: its minimum is raised with the canary, before the canary. */
const copyOf = (discovery: Discovery, hpa: KubeObject, maximum: number): CopiedResource => {
  const { request, canaryDeployment: name } = discovery;
  const own = new Set(['scaleTargetRef', 'minReplicas', 'maxReplicas']);
  const annotations = Object.entries(copiedAnnotations(hpa)).filter(([key]) => !key.startsWith(OF_V1));
  return {
    ref: objectRef(HORIZONTAL_POD_AUTOSCALER, request.namespace, name),
    body: toJson({
      apiVersion: HORIZONTAL_POD_AUTOSCALER.apiVersion,
      kind: HORIZONTAL_POD_AUTOSCALER.kind,
      metadata: {
        name,
        namespace: request.namespace,
        labels: copiedLabels(hpa),
        annotations: { ...Object.fromEntries(annotations), ...request.annotations },
      },
      spec: {
        ...without(fieldsOf(hpa['spec']), own),
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name },
        minReplicas: 1,
        maxReplicas: maximum,
      },
    }),
  };
};

const scalingWithHpa = (discovery: Discovery, stable: Deployment, scaler: Scaler): Scaling => {
  const { request } = discovery;
  const { spec } = asKind('HorizontalPodAutoscaler', scaler.object);
  const minimum = spec?.minReplicas ?? null;
  const start = startOf(stable);
  const maximum = spec?.maxReplicas ?? start;
  const fields = heldBounds({ minimum, maximum }, start, request.unit);
  const ref = objectRef(HORIZONTAL_POD_AUTOSCALER, request.namespace, scaler.object.metadata.name);
  // A canary whose pods are the weight, or that is the user's own, is sized by the rollout alone.
  const isCopied = request.unit === 'requests' && request.canaryDeployment === null;
  return {
    autoscaler: fields.length === 0 ? null : { ref, fields },
    ...(isCopied && fields.length === 0 && { hpa: { ref, minimum } }),
    companions: isCopied ? [copyOf(discovery, scaler.object, maximum)] : [],
    findings: boundFindings(discovery, scaler, { minimum, maximum, start }),
  };
};

const isTrue = (value: string | undefined): boolean => /^(1|t|true)$/i.test(value ?? '');

const scalingWithKeda = (discovery: Discovery, stable: Deployment, scaler: Scaler): Scaling => {
  const { name, annotations = {} } = scaler.object.metadata;
  const where = whereOf(discovery, scaler);
  const wanted = annotations[PAUSED_REPLICAS];
  if (wanted !== undefined) {
    if (Number(wanted) === startOf(stable)) return NOTHING;
    const message = `${where} is paused at ${plain(JSON.stringify(wanted))} pods (${PAUSED_REPLICAS}), but stable has ${startOf(stable)}. KEDA is about to scale it.`;
    return {
      ...NOTHING,
      findings: [
        finding('keda-paused-replicas', where, message, 'Wait for scaling to finish, or remove the annotation.'),
      ],
    };
  }
  if (isTrue(annotations[PAUSED])) return NOTHING;
  const path = annotationPath(PAUSED);
  return {
    ...NOTHING,
    autoscaler: {
      ref: objectRef(SCALED_OBJECT, discovery.request.namespace, name),
      fields: [{ path, was: annotations[PAUSED] ?? null, held: 'true' }],
    },
  };
};

/** Checks that no autoscaler targets the canary, and that the copy's name is free. */
const canaryFindings = (discovery: Discovery, companions: readonly CopiedResource[]): readonly Finding[] => {
  const { namespace } = discovery.request;
  const foreign = scalersOf(discovery, discovery.canaryDeployment).filter(
    ({ object }) => !isOfRollout(object, discovery.request),
  );
  const taken = discovery.autoscalers.filter(
    (hpa) =>
      companions.some(({ ref }) => ref.name === hpa.metadata.name) &&
      !isOfRollout(hpa, discovery.request) &&
      !foreign.some(({ object }) => object === hpa),
  );
  return [
    ...foreign.map((scaler) =>
      finding(
        'autoscaler-on-canary',
        whereOf(discovery, scaler),
        `${whereOf(discovery, scaler)} scales Deployment ${namespace}/${discovery.canaryDeployment}, but the rollout must control the canary's replicas.`,
        'Delete it for the duration of the release.',
      ),
    ),
    ...taken.map(({ metadata: { name } }) =>
      finding(
        'canary-name-taken',
        `HorizontalPodAutoscaler ${namespace}/${name}`,
        `HorizontalPodAutoscaler ${namespace}/${name} already exists and was not created by this action, but the canary's autoscaler needs that name.`,
        `Rename it, or delete it with \`kubectl -n ${namespace} delete hpa ${name}\` if it is unused.`,
      ),
    ),
  ];
};

/** What scales stable, how it is held, and every reason why it cannot be. */
export const scalingOf = (discovery: Discovery, stable: Deployment): Scaling => {
  const scalers = scalersOf(discovery, stable.name);
  const [only] = scalers;
  if (only === undefined) return { ...NOTHING, findings: canaryFindings(discovery, []) };
  if (scalers.length > 1) {
    const names = scalers.map((scaler) => whereOf(discovery, scaler)).sort();
    const message = `Several autoscalers target Deployment ${discovery.request.namespace}/${stable.name}: ${names.join(', ')}. The HPA controller supports only one, so the rollout cannot pin stable's size.`;
    return {
      ...NOTHING,
      findings: [finding('autoscaler-multiple', names[0] ?? '', message, 'Keep only one of them.')],
    };
  }
  const scaling =
    only.kind === 'ScaledObject' ? scalingWithKeda(discovery, stable, only) : scalingWithHpa(discovery, stable, only);
  return { ...scaling, findings: [...scaling.findings, ...canaryFindings(discovery, scaling.companions)] };
};
