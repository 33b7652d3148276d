// Finds stable's autoscaler in pre-flight, and decides which of its fields, such as `minReplicas`, the rollout
// temporarily overrides to keep stable's size.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import type { Deployment } from '../../../base/kube/deployment.ts';
import { buildAnnotationPointer } from '../../../base/kube/json-patch.ts';
import { findControllerOwnerRef, HPA_KIND, type KubeObject, SCALED_OBJECT } from '../../../base/kube/objects.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import { buildAnnotationsForCanaryObject, buildLabelsForCanaryObject } from '../../../base/kube/tracking.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import { autoscalerTargetsDeployment } from '../../../base/kube/workloads.ts';
import type { CopiedResource, PinnedAutoscaler, Target } from '../../../base/model/target.ts';
import { MAX_REPLICAS_PATH, MIN_REPLICAS_PATH } from '../../../base/model/target.ts';
import { formatPodCount } from '../../../base/util/format.ts';
import { asRecord, omitKeys, toJson } from '../../../base/util/shape.ts';
import { type Discovery, isCreatedByThisRollout } from './read/discovery.ts';

export interface AutoscalingPlan extends Pick<Target, 'hpa'> {
  readonly autoscaler: PinnedAutoscaler | null;
  /** The canary's copy of stable's HorizontalPodAutoscaler, if it gets one. */
  readonly copiedResources: readonly CopiedResource[];
}

const KEDA_PAUSED_ANNOTATION = 'autoscaling.keda.sh/paused';
/**
 * With this annotation, KEDA scales to the given count and stays there, regardless of `paused` (keda.sh/docs, Pausing
 * autoscaling).
 */
const KEDA_PAUSED_REPLICAS_ANNOTATION = 'autoscaling.keda.sh/paused-replicas';
/** The autoscaling/v1 API stores fields of autoscaling/v2 in annotations with this prefix. */
const HPA_V1_ANNOTATION_PREFIX = 'autoscaling.alpha.kubernetes.io/';

const NO_AUTOSCALING: AutoscalingPlan = { autoscaler: null, copiedResources: [] };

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
  unit: Discovery['request']['splitUnit'],
): PinnedAutoscaler['pinnedFields'] => {
  const fields: PinnedAutoscaler['pinnedFields'][number][] = [];
  if ((bounds.minimum ?? 1) < initialReplicas)
    fields.push({ path: MIN_REPLICAS_PATH, originalValue: bounds.minimum, pinnedValue: initialReplicas });
  // With `route: replicas`, `maxReplicas` is also set to stable's current size, because an extra stable pod would
  // change the canary's share of the traffic.
  if (unit === 'pods' && bounds.maximum !== initialReplicas)
    fields.push({ path: MAX_REPLICAS_PATH, originalValue: bounds.maximum, pinnedValue: initialReplicas });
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
  report: ReportFinding,
): void => {
  const where = formatAutoscalerName(discovery, scaler);
  const { name } = scaler.object.metadata;
  const owner = findControllerOwnerRef(scaler.object);
  const clause = `has ${formatPodCount(start)}, and ${where}`;
  const stable = `Deployment ${discovery.request.namespace}/${discovery.request.deployment}`;
  if (maximum < start) {
    const message = `${stable} ${clause} allows at most ${maximum}, so stable is about to be scaled down.`;
    report('hpa-scaling-down', { where, message, advice: 'Wait for scaling to finish, or raise maxReplicas.' });
  }
  if (discovery.request.splitUnit === 'pods' && (minimum ?? 1) > start) {
    const message = `${stable} ${clause} requires at least ${minimum}. Stable is about to be scaled up, which would change the weight.`;
    report('hpa-scaling-up', { where, message, advice: 'Wait for scaling to finish.' });
  }
  if (owner !== undefined) {
    const message = `${where} is owned by ${toSanitizedLine(`${owner.kind} ${owner.name}`)}, which would revert the minReplicas that the rollout pins.`;
    const advice = "Configure the owner to keep minReplicas at stable's current pod count during the release.";
    report('hpa-owned', { where, message, advice, allow: `HorizontalPodAutoscaler/${name}` });
  }
};

/** The canary's HPA starts with `minReplicas: 1`. The minimum is raised just before each scale-up of the canary. */
const buildCanaryHpaCopy = (discovery: Discovery, hpa: KubeObject, maximum: number): CopiedResource => {
  const { request, canaryDeployment: name } = discovery;
  const replacedFields = new Set(['scaleTargetRef', 'minReplicas', 'maxReplicas']);
  const annotations = Object.entries(buildAnnotationsForCanaryObject(hpa)).filter(
    ([key]) => !key.startsWith(HPA_V1_ANNOTATION_PREFIX),
  );
  return {
    ref: createObjectRef(HPA_KIND, request.namespace, name),
    manifest: toJson({
      apiVersion: HPA_KIND.apiVersion,
      kind: HPA_KIND.kind,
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
  report: ReportFinding,
): AutoscalingPlan => {
  const { request } = discovery;
  const { spec } = asBuiltInKind('HorizontalPodAutoscaler', scaler.object);
  const minimum = spec?.minReplicas ?? null;
  const initialReplicas = computeInitialReplicas(stable);
  const maximum = spec?.maxReplicas ?? initialReplicas;
  checkHpaCanHoldStableSize(discovery, scaler, { minimum, maximum, start: initialReplicas }, report);
  const pinnedFields = listHpaReplicaBoundsToOverride({ minimum, maximum }, initialReplicas, request.splitUnit);
  const ref = createObjectRef(HPA_KIND, request.namespace, scaler.object.metadata.name);
  // The canary gets no autoscaler with `route: replicas`, where its pod count sets its weight, or if the user owns the
  // canary Deployment.
  const isCopied = request.splitUnit === 'requests' && request.canaryDeployment === null;
  return {
    autoscaler: pinnedFields.length === 0 ? null : { ref, pinnedFields },
    ...(isCopied && pinnedFields.length === 0 && { hpa: { ref, minimum } }),
    copiedResources: isCopied ? [buildCanaryHpaCopy(discovery, scaler.object, maximum)] : [],
  };
};

const isAnnotationTrue = (value: string | undefined): boolean => /^(1|t|true)$/i.test(value ?? '');

const planKedaAutoscaling = (
  discovery: Discovery,
  stable: Deployment,
  scaler: DiscoveredAutoscaler,
  report: ReportFinding,
): AutoscalingPlan => {
  const { name, annotations = {} } = scaler.object.metadata;
  const where = formatAutoscalerName(discovery, scaler);
  const pausedReplicas = annotations[KEDA_PAUSED_REPLICAS_ANNOTATION];
  if (pausedReplicas !== undefined) {
    if (Number(pausedReplicas) === computeInitialReplicas(stable)) return NO_AUTOSCALING;
    const message = `${where} is paused at ${toSanitizedLine(JSON.stringify(pausedReplicas))} pods (${KEDA_PAUSED_REPLICAS_ANNOTATION}), but stable has ${computeInitialReplicas(stable)}. KEDA is about to scale it.`;
    report('keda-paused-replicas', { where, message, advice: 'Wait for scaling to finish, or remove the annotation.' });
    return NO_AUTOSCALING;
  }
  if (isAnnotationTrue(annotations[KEDA_PAUSED_ANNOTATION])) return NO_AUTOSCALING;
  const path = buildAnnotationPointer(KEDA_PAUSED_ANNOTATION);
  return {
    ...NO_AUTOSCALING,
    autoscaler: {
      ref: createObjectRef(SCALED_OBJECT, discovery.request.namespace, name),
      pinnedFields: [{ path, originalValue: annotations[KEDA_PAUSED_ANNOTATION] ?? null, pinnedValue: 'true' }],
    },
  };
};

/** Checks that no other autoscaler targets the canary, and that the name of the canary's HPA is free. */
const checkCanaryAutoscalerConflicts = (
  discovery: Discovery,
  copiedResources: readonly CopiedResource[],
  report: ReportFinding,
): void => {
  const { namespace } = discovery.request;
  const foreignScalers = listDeploymentAutoscalers(discovery, discovery.canaryDeployment).filter(
    ({ object }) => !isCreatedByThisRollout(object, discovery.request),
  );
  for (const scaler of foreignScalers) {
    const where = formatAutoscalerName(discovery, scaler);
    const message = `${where} scales Deployment ${namespace}/${discovery.canaryDeployment}, but the rollout must control the canary's replicas.`;
    report('autoscaler-on-canary', { where, message, advice: 'Delete it for the duration of the release.' });
  }
  for (const hpa of discovery.autoscalers) {
    const { name } = hpa.metadata;
    if (!copiedResources.some(({ ref }) => ref.name === name)) continue;
    if (isCreatedByThisRollout(hpa, discovery.request) || foreignScalers.some(({ object }) => object === hpa)) continue;
    const where = `HorizontalPodAutoscaler ${namespace}/${name}`;
    const message = `${where} already exists and was not created by this action, but the canary's autoscaler needs that name.`;
    const advice = `Rename it, or delete it with \`kubectl -n ${namespace} delete hpa ${name}\` if it is unused.`;
    report('canary-name-taken', { where, message, advice });
  }
};

/**
 * Finds stable's autoscaler, and decides which of its fields to override so that stable does not shrink during the
 * rollout. Reports every reason why that is not possible.
 */
export const planStableAutoscaling = (
  discovery: Discovery,
  stable: Deployment,
  report: ReportFinding,
): AutoscalingPlan => {
  const scalers = listDeploymentAutoscalers(discovery, stable.name);
  if (scalers.length > 1) {
    const names = scalers.map((scaler) => formatAutoscalerName(discovery, scaler)).sort();
    const message = `Several autoscalers target Deployment ${discovery.request.namespace}/${stable.name}: ${names.join(', ')}. The HPA controller supports only one, so the rollout cannot pin stable's size.`;
    report('autoscaler-multiple', { where: names[0] ?? '', message, advice: 'Keep only one of them.' });
    return NO_AUTOSCALING;
  }
  const [scaler] = scalers;
  const planAutoscaling = scaler?.kind === 'ScaledObject' ? planKedaAutoscaling : planHpaAutoscaling;
  const scaling = scaler === undefined ? NO_AUTOSCALING : planAutoscaling(discovery, stable, scaler, report);
  checkCanaryAutoscalerConflicts(discovery, scaling.copiedResources, report);
  return scaling;
};
