// Finds stable's autoscaler in pre-flight, and decides which of its fields, such as `minReplicas`, the rollout
// temporarily overrides to keep stable's size.

import type { Finding } from '../../../base/findings/finding.ts';
import { createFinding } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/objects/built-in.ts';
import { buildAnnotationPointer } from '../../../base/kube/objects/json-patch.ts';
import type { KubeObject } from '../../../base/kube/objects/objects.ts';
import {
  createObjectRef,
  findControllerOwnerRef,
  getApiGroup,
  HORIZONTAL_POD_AUTOSCALER,
  SCALED_OBJECT,
} from '../../../base/kube/objects/objects.ts';
import { buildAnnotationsForCanaryObject, buildLabelsForCanaryObject } from '../../../base/kube/objects/tracking.ts';
import type { CopiedResource, PinnedAutoscaler, Target } from '../../../base/model/target.ts';
import { asRecord, asString } from '../../../base/util/shape.ts';
import { MIN_REPLICAS_PATH } from '../../rollout/machine/sizing.ts';
import type { Discovery } from './read/discovery.ts';
import { isCreatedByThisRollout } from './read/discovery.ts';
import type { Deployment } from './read/shape.ts';
import { omitKeys, toJson, toSanitizedLine } from './read/shape.ts';
import { MAX_REPLICAS_PATH } from './scaling.ts';

export interface AutoscalingPlan extends Pick<Target, 'hpa'> {
  readonly autoscaler: PinnedAutoscaler | null;
  /** The canary's copy of stable's HorizontalPodAutoscaler, if it gets one. */
  readonly companions: readonly CopiedResource[];
  readonly findings: readonly Finding[];
}

const KEDA_PAUSED_ANNOTATION = 'autoscaling.keda.sh/paused';
/**
 * With this annotation, KEDA scales to the given count and stays there, regardless of `paused` (keda.sh/docs, Pausing
 * autoscaling).
 */
const KEDA_PAUSED_REPLICAS_ANNOTATION = 'autoscaling.keda.sh/paused-replicas';
/** The autoscaling/v1 API stores fields of autoscaling/v2 in annotations with this prefix. */
const HPA_V1_ANNOTATION_PREFIX = 'autoscaling.alpha.kubernetes.io/';

const NO_AUTOSCALING: AutoscalingPlan = { autoscaler: null, companions: [], findings: [] };

/**
 * The API groups that Deployments have belonged to. The HPA controller finds its target by group and kind, and ignores
 * the version.
 */
const DEPLOYMENT_API_GROUPS = ['apps', 'extensions', ''];

const autoscalerTargetsDeployment = (autoscaler: KubeObject, deployment: string): boolean => {
  const target = asRecord(asRecord(autoscaler['spec'])['scaleTargetRef']);
  const group = getApiGroup({ apiVersion: asString(target['apiVersion']) ?? '' });
  // In a KEDA ScaledObject, `scaleTargetRef.kind` defaults to Deployment.
  const kind = asString(target['kind']) ?? 'Deployment';
  return kind === 'Deployment' && target['name'] === deployment && DEPLOYMENT_API_GROUPS.includes(group);
};

export type DiscoveredAutoscaler = {
  readonly kind: 'ScaledObject' | 'HorizontalPodAutoscaler';
  readonly object: KubeObject;
};

/** Lists the HorizontalPodAutoscalers and KEDA ScaledObjects that target a Deployment. */
export const listDeploymentAutoscalers = (
  discovery: Discovery,
  deployment: string,
): readonly DiscoveredAutoscaler[] => {
  const isOwnedByKeda = ({ metadata }: KubeObject): boolean =>
    discovery.scaledObjects.some(({ metadata: { name } }) =>
      metadata.ownerReferences?.some((owner) => owner.kind === 'ScaledObject' && owner.name === name),
    );
  return [
    ...discovery.scaledObjects.map((object) => ({ kind: 'ScaledObject', object }) as const),
    // KEDA creates and deletes its own HPA, so that HPA is skipped in favour of its ScaledObject.
    ...discovery.autoscalers
      .filter((object) => !isOwnedByKeda(object))
      .map((object) => ({ kind: 'HorizontalPodAutoscaler', object }) as const),
  ].filter(({ object }) => autoscalerTargetsDeployment(object, deployment));
};

const formatAutoscalerName = ({ request }: Discovery, { kind, object }: DiscoveredAutoscaler): string =>
  `${kind} ${request.namespace}/${object.metadata.name}`;

/** Returns stable's initial size as the plan counts it: the larger of its desired replicas and its ready pods. */
const computeInitialReplicas = ({ replicas, status }: Deployment): number => Math.max(replicas, status.ready);

const listHpaReplicaBoundsToOverride = (
  bounds: { readonly minimum: number | null; readonly maximum: number },
  initialReplicas: number,
  unit: Discovery['request']['unit'],
): PinnedAutoscaler['fields'] => {
  const fields: PinnedAutoscaler['fields'][number][] = [];
  if ((bounds.minimum ?? 1) < initialReplicas)
    fields.push({ path: MIN_REPLICAS_PATH, was: bounds.minimum, held: initialReplicas });
  // With `route: replicas`, `maxReplicas` is also set to stable's current size, because an extra stable pod would
  // change the canary's share of the traffic.
  if (unit === 'pods' && bounds.maximum !== initialReplicas)
    fields.push({ path: MAX_REPLICAS_PATH, was: bounds.maximum, held: initialReplicas });
  return fields;
};

/**
 * Reports an HPA with which the rollout cannot keep stable at its current size. Either the HPA's bounds are about to
 * resize stable, or its owner would revert a change to `minReplicas`.
 */
const checkHpaCanHoldStableSize = (
  discovery: Discovery,
  scaler: DiscoveredAutoscaler,
  { minimum, maximum, start }: { readonly minimum: number | null; readonly maximum: number; readonly start: number },
): readonly Finding[] => {
  const where = formatAutoscalerName(discovery, scaler);
  const { name } = scaler.object.metadata;
  const owner = findControllerOwnerRef(scaler.object);
  const clause = `has ${start} pods, and ${where}`;
  const stable = `Deployment ${discovery.request.namespace}/${discovery.request.deployment}`;
  const findings: Finding[] = [];
  if (maximum < start) {
    const message = `${stable} ${clause} allows at most ${maximum}, so stable is about to be scaled down.`;
    findings.push(
      createFinding('hpa-scaling-down', {
        where,
        message,
        advice: 'Wait for scaling to finish, or raise maxReplicas.',
      }),
    );
  }
  if (discovery.request.unit === 'pods' && (minimum ?? 1) > start) {
    const message = `${stable} ${clause} requires at least ${minimum}. Stable is about to be scaled up, which would change the weight.`;
    findings.push(createFinding('hpa-scaling-up', { where, message, advice: 'Wait for scaling to finish.' }));
  }
  if (owner !== undefined) {
    const message = `${where} is owned by ${toSanitizedLine(`${owner.kind} ${owner.name}`)}, which would revert the minReplicas that the rollout pins.`;
    const advice = "Configure the owner to keep minReplicas at stable's current pod count during the release.";
    findings.push(createFinding('hpa-owned', { where, message, advice, allow: `HorizontalPodAutoscaler/${name}` }));
  }
  return findings;
};

/** The canary's HPA starts with `minReplicas: 1`. The minimum is raised just before each scale-up of the canary. */
const buildCanaryHpaCopy = (discovery: Discovery, hpa: KubeObject, maximum: number): CopiedResource => {
  const { request, canaryDeployment: name } = discovery;
  const replacedFields = new Set(['scaleTargetRef', 'minReplicas', 'maxReplicas']);
  const annotations = Object.entries(buildAnnotationsForCanaryObject(hpa)).filter(
    ([key]) => !key.startsWith(HPA_V1_ANNOTATION_PREFIX),
  );
  return {
    ref: createObjectRef(HORIZONTAL_POD_AUTOSCALER, request.namespace, name),
    body: toJson({
      apiVersion: HORIZONTAL_POD_AUTOSCALER.apiVersion,
      kind: HORIZONTAL_POD_AUTOSCALER.kind,
      metadata: {
        name,
        namespace: request.namespace,
        labels: buildLabelsForCanaryObject(hpa),
        annotations: { ...Object.fromEntries(annotations), ...request.annotations },
      },
      spec: {
        ...omitKeys(asRecord(hpa['spec']), replacedFields),
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name },
        minReplicas: 1,
        maxReplicas: maximum,
      },
    }),
  };
};

const planHpaAutoscaling = (
  discovery: Discovery,
  stable: Deployment,
  scaler: DiscoveredAutoscaler,
): AutoscalingPlan => {
  const { request } = discovery;
  const { spec } = asBuiltInKind('HorizontalPodAutoscaler', scaler.object);
  const minimum = spec?.minReplicas ?? null;
  const initialReplicas = computeInitialReplicas(stable);
  const maximum = spec?.maxReplicas ?? initialReplicas;
  const fields = listHpaReplicaBoundsToOverride({ minimum, maximum }, initialReplicas, request.unit);
  const ref = createObjectRef(HORIZONTAL_POD_AUTOSCALER, request.namespace, scaler.object.metadata.name);
  // The canary gets no autoscaler with `route: replicas`, where its pod count sets its weight, or if the user owns the
  // canary Deployment.
  const isCopied = request.unit === 'requests' && request.canaryDeployment === null;
  return {
    autoscaler: fields.length === 0 ? null : { ref, fields },
    ...(isCopied && fields.length === 0 && { hpa: { ref, minimum } }),
    companions: isCopied ? [buildCanaryHpaCopy(discovery, scaler.object, maximum)] : [],
    findings: checkHpaCanHoldStableSize(discovery, scaler, { minimum, maximum, start: initialReplicas }),
  };
};

const isAnnotationTrue = (value: string | undefined): boolean => /^(1|t|true)$/i.test(value ?? '');

const planKedaAutoscaling = (
  discovery: Discovery,
  stable: Deployment,
  scaler: DiscoveredAutoscaler,
): AutoscalingPlan => {
  const { name, annotations = {} } = scaler.object.metadata;
  const where = formatAutoscalerName(discovery, scaler);
  const pausedReplicas = annotations[KEDA_PAUSED_REPLICAS_ANNOTATION];
  if (pausedReplicas !== undefined) {
    if (Number(pausedReplicas) === computeInitialReplicas(stable)) return NO_AUTOSCALING;
    const message = `${where} is paused at ${toSanitizedLine(JSON.stringify(pausedReplicas))} pods (${KEDA_PAUSED_REPLICAS_ANNOTATION}), but stable has ${computeInitialReplicas(stable)}. KEDA is about to scale it.`;
    return {
      ...NO_AUTOSCALING,
      findings: [
        createFinding('keda-paused-replicas', {
          where,
          message,
          advice: 'Wait for scaling to finish, or remove the annotation.',
        }),
      ],
    };
  }
  if (isAnnotationTrue(annotations[KEDA_PAUSED_ANNOTATION])) return NO_AUTOSCALING;
  const path = buildAnnotationPointer(KEDA_PAUSED_ANNOTATION);
  return {
    ...NO_AUTOSCALING,
    autoscaler: {
      ref: createObjectRef(SCALED_OBJECT, discovery.request.namespace, name),
      fields: [{ path, was: annotations[KEDA_PAUSED_ANNOTATION] ?? null, held: 'true' }],
    },
  };
};

/** Checks that no other autoscaler targets the canary, and that the name of the canary's HPA is free. */
const checkCanaryAutoscalerConflicts = (
  discovery: Discovery,
  companions: readonly CopiedResource[],
): readonly Finding[] => {
  const { namespace } = discovery.request;
  const foreignScalers = listDeploymentAutoscalers(discovery, discovery.canaryDeployment).filter(
    ({ object }) => !isCreatedByThisRollout(object, discovery.request),
  );
  const nameConflicts = discovery.autoscalers.filter(
    (hpa) =>
      companions.some(({ ref }) => ref.name === hpa.metadata.name) &&
      !isCreatedByThisRollout(hpa, discovery.request) &&
      !foreignScalers.some(({ object }) => object === hpa),
  );
  return [
    ...foreignScalers.map((scaler) =>
      createFinding('autoscaler-on-canary', {
        where: formatAutoscalerName(discovery, scaler),
        message: `${formatAutoscalerName(discovery, scaler)} scales Deployment ${namespace}/${discovery.canaryDeployment}, but the rollout must control the canary's replicas.`,
        advice: 'Delete it for the duration of the release.',
      }),
    ),
    ...nameConflicts.map(({ metadata: { name } }) =>
      createFinding('canary-name-taken', {
        where: `HorizontalPodAutoscaler ${namespace}/${name}`,
        message: `HorizontalPodAutoscaler ${namespace}/${name} already exists and was not created by this action, but the canary's autoscaler needs that name.`,
        advice: `Rename it, or delete it with \`kubectl -n ${namespace} delete hpa ${name}\` if it is unused.`,
      }),
    ),
  ];
};

/**
 * Finds stable's autoscaler, and decides which of its fields to override so that stable does not shrink during the
 * rollout. Reports every reason why that is not possible.
 */
export const planStableAutoscaling = (discovery: Discovery, stable: Deployment): AutoscalingPlan => {
  const scalers = listDeploymentAutoscalers(discovery, stable.name);
  const [firstScaler] = scalers;
  if (firstScaler === undefined) return { ...NO_AUTOSCALING, findings: checkCanaryAutoscalerConflicts(discovery, []) };
  if (scalers.length > 1) {
    const names = scalers.map((scaler) => formatAutoscalerName(discovery, scaler)).sort();
    const message = `Several autoscalers target Deployment ${discovery.request.namespace}/${stable.name}: ${names.join(', ')}. The HPA controller supports only one, so the rollout cannot pin stable's size.`;
    return {
      ...NO_AUTOSCALING,
      findings: [
        createFinding('autoscaler-multiple', { where: names[0] ?? '', message, advice: 'Keep only one of them.' }),
      ],
    };
  }
  const scaling =
    firstScaler.kind === 'ScaledObject'
      ? planKedaAutoscaling(discovery, stable, firstScaler)
      : planHpaAutoscaling(discovery, stable, firstScaler);
  return {
    ...scaling,
    findings: [...scaling.findings, ...checkCanaryAutoscalerConflicts(discovery, scaling.companions)],
  };
};
