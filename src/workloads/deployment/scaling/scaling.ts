// Finds stable's autoscaler and plans how to hold it.
import { type Finding, finding } from '../../../findings/finding.ts';
import { asKind } from '../../../kube/objects/built-in.ts';
import { annotationPath } from '../../../kube/objects/json-patch.ts';
import {
  controllerOf,
  groupOf,
  HORIZONTAL_POD_AUTOSCALER,
  type KubeObject,
  objectRef,
  SCALED_OBJECT,
} from '../../../kube/objects/objects.ts';
import { copiedAnnotations, copiedLabels } from '../../../kube/objects/tracking.ts';
import { MIN_REPLICAS } from '../../../rollout/machine/sizing.ts';
import type { Autoscaler, CopiedResource, Target } from '../../../rollout/model/plan.ts';
import { fieldsOf, textOf } from '../../../util/shape.ts';
import { type Discovery, isOfRollout } from '../read/discovery.ts';
import { type Deployment, plain, toJson, without } from '../read/shape.ts';
import { MAX_REPLICAS } from './autoscaler.ts';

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
    const message = `${stable} ${changes} allows at most ${maximum}: it is about to scale stable down.`;
    findings.push(finding('hpa-scaling-down', where, message, 'Wait until it has, or raise maxReplicas.'));
  }
  if (discovery.request.unit === 'pods' && (minimum ?? 1) > start) {
    const message = `${stable} ${changes} wants at least ${minimum}: it is about to scale stable up, and every pod is a part of the weight.`;
    findings.push(finding('hpa-scaling-up', where, message, 'Wait until it has.'));
  }
  if (owner === undefined) return findings;
  const message = `${where} is owned by ${plain(`${owner.kind} ${owner.name}`)}, which would undo that the rollout holds its minimum.`;
  const advice =
    'Let its owner keep minReplicas at the number of pods that stable has now, for the time of the release.';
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
    const message = `${where} is paused at ${plain(JSON.stringify(wanted))} pods (${PAUSED_REPLICAS}), and stable has ${startOf(stable)}: KEDA is about to change them.`;
    return {
      ...NOTHING,
      findings: [finding('keda-paused-replicas', where, message, 'Wait until it has, or remove the annotation.')],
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

/** Nobody but the rollout sizes the canary, and nothing of its copy's name is there. */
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
        `${whereOf(discovery, scaler)} scales Deployment ${namespace}/${discovery.canaryDeployment}, the canary, which the rollout sizes.`,
        'Remove it for the time of the release.',
      ),
    ),
    ...taken.map(({ metadata: { name } }) =>
      finding(
        'canary-name-taken',
        `HorizontalPodAutoscaler ${namespace}/${name}`,
        `HorizontalPodAutoscaler ${namespace}/${name} exists and is not ours, and the canary's needs its name.`,
        `Rename it, or remove it with \`kubectl -n ${namespace} delete hpa ${name}\` if nothing needs it.`,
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
    const message = `Several autoscalers scale Deployment ${discovery.request.namespace}/${stable.name}: ${names.join(', ')}. The HPA controller works with one only, and the rollout cannot hold what is in dispute.`;
    return { ...NOTHING, findings: [finding('autoscaler-multiple', names[0] ?? '', message, 'Keep one of them.')] };
  }
  const scaling =
    only.kind === 'ScaledObject' ? scalingWithKeda(discovery, stable, only) : scalingWithHpa(discovery, stable, only);
  return { ...scaling, findings: [...scaling.findings, ...canaryFindings(discovery, scaling.companions)] };
};
