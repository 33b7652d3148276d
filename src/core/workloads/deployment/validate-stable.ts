// Reports a stable Deployment that is missing, unhealthy or owned by a controller.

import { createFinding, type Finding, type ReportFinding } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { type Deployment, isDeploymentRolledOut } from '../../../base/kube/deployment.ts';
import { isDeploymentMostlyReady } from '../../../base/kube/mostly-ready.ts';
import { findControllerOwnerRef, type ObjectCache } from '../../../base/kube/objects.ts';
import { formatNotDeploymentMessage, KNATIVE_SERVICE, OTHER_WORKLOADS } from '../../../base/kube/other-workloads.ts';
import { listDeploymentPods } from '../../../base/kube/owned.ts';
import { listPodTroubles, type PodTrouble } from '../../../base/kube/pod-trouble.ts';
import { hasPodFinished } from '../../../base/kube/pods.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { matchesLabelSelector, serviceSelectsLabels } from '../../../base/kube/selecting.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import type { WorkloadRequest } from '../../../base/ports/workload.ts';
import { formatNameSuggestion } from '../../../base/util/name-suggestions.ts';
import { listDeploymentAutoscalers } from './find-autoscaler.ts';
import type { Discovery } from './read/discovery.ts';

/**
 * Describes another Deployment that the Service with stable's name selects. Flagger, for example, scales the user's
 * Deployment to zero and serves from a copy (https://fluxcd.io/flagger/usage/how-it-works).
 */
const describeServingDeployment = (discovery: Discovery, stable: Deployment): string | null => {
  const service = discovery.services.find(({ metadata }) => metadata.name === stable.name);
  if (service === undefined || serviceSelectsLabels(service, stable.labels)) return null;
  const servingDeployment = discovery.deployments.find(
    (deployment) => deployment.replicas > 0 && serviceSelectsLabels(service, deployment.labels),
  );
  if (servingDeployment === undefined) return null;
  const owner = findControllerOwnerRef(servingDeployment.object);
  const selectionText = `Service ${stable.name} selects Deployment ${servingDeployment.name}`;
  if (owner === undefined) return `${selectionText}. Set \`deployment\` to that name.`;
  const name = toSanitizedLine(`${owner.kind} ${owner.name}`);
  return `${selectionText}, which ${name} owns. Release through ${name}, or migrate the Deployment away from it first.`;
};

/**
 * With `workloadRef`, Argo Rollouts uses a Deployment's pod template and scales the Deployment to zero:
 * https://github.com/argoproj/argo-rollouts/issues/2748. The Rollout is detected through its ReplicaSets, because the
 * ServiceAccount may lack permission to read Rollouts.
 */
const describeManagingArgoRollout = ({ replicaSets }: Discovery, stable: Deployment): string | null => {
  const stableSelector = { matchLabels: stable.labels, matchExpressions: [] };
  const owner = replicaSets
    .filter((replicaSet) =>
      matchesLabelSelector(
        stableSelector,
        asBuiltInKind('ReplicaSet', replicaSet).spec?.template?.metadata?.labels ?? {},
      ),
    )
    .flatMap(({ metadata }) => metadata.ownerReferences ?? [])
    .find(({ kind }) => kind === 'Rollout');
  if (owner === undefined) return null;
  const name = toSanitizedLine(`Rollout ${owner.name}`);
  return `Its pods are managed by Argo Rollouts (${name}). Release through that Rollout, or delete it and scale the Deployment up first.`;
};

/**
 * kube-downscaler is configured through `downscaler/` annotations:
 * https://github.com/hjacobs/kube-downscaler/blob/master/README.rst
 */
const hasKubeDownscalerAnnotation = ({ object }: Deployment): boolean =>
  Object.keys(object.metadata.annotations ?? {}).some((key) => key.startsWith('downscaler/'));

const buildScaleUpAdvice = (discovery: Discovery, stable: Deployment): string => {
  const scaledObject = listDeploymentAutoscalers(discovery, stable.name).find(({ kind }) => kind === 'ScaledObject');
  if (scaledObject !== undefined)
    return `ScaledObject ${scaledObject.object.metadata.name} scales it to 0 when idle. Set minReplicaCount to 1 or more during the release.`;
  return hasKubeDownscalerAnnotation(stable)
    ? 'kube-downscaler scales it to 0 outside its uptime. Release during uptime, or add the annotation `downscaler/exclude: "true"` and scale it up first.'
    : 'Scale it up first. Canary analysis needs a stable version that serves traffic.';
};

const buildZeroReplicasAdvice = (discovery: Discovery, stable: Deployment): string =>
  describeServingDeployment(discovery, stable) ??
  describeManagingArgoRollout(discovery, stable) ??
  buildScaleUpAdvice(discovery, stable);

const buildUnhealthyStableAdvice = (discovery: Discovery, trouble?: PodTrouble): string => {
  const { isRollback, namespace } = discovery.request;
  if (isRollback) return 'Canary steps need a healthy stable.';
  if (trouble?.blame === 'cluster')
    return `The cluster keeps these pods from running. Find the cause with \`kubectl -n ${namespace} describe pod ${trouble.pod.metadata.name}\`, and release again.`;
  return 'Fix stable first, unless the new version is the fix.';
};

/**
 * True if stable's unready pods may be transient, as during a scale-up, a node replacement or another rollout. Always
 * false for `command: rollback`, which does not wait.
 */
const mayStableBecomeReadyByItself = ({ request }: Discovery, { object, paused, replicas }: Deployment): boolean =>
  !request.isRollback && object.metadata.deletionTimestamp === undefined && !paused && replicas > 0;

const findWorstStableTrouble = (discovery: Discovery, stable: Deployment): PodTrouble | undefined =>
  listPodTroubles(
    listDeploymentPods(stable, discovery.replicaSets, discovery.pods).filter((pod) => !hasPodFinished(pod)),
  )[0];

const isFailingByItself = (trouble: PodTrouble | undefined): boolean =>
  trouble?.blame === 'version' && trouble.reason !== undefined;

/** True if stable runs one version on enough pods, and none of them is failing. */
export const isStableHealthy = (discovery: Discovery, stable: Deployment): boolean =>
  isDeploymentRolledOut(stable) ||
  (isDeploymentMostlyReady(stable) && !isFailingByItself(findWorstStableTrouble(discovery, stable)));

/** Checks that stable is running and ready, and is not paused, terminating or in the middle of a rolling update. */
export const checkStableHealth = (discovery: Discovery, stable: Deployment, report: ReportFinding): void => {
  const { status, replicas } = stable;
  const where = formatStableDeploymentName(discovery);
  const trouble = findWorstStableTrouble(discovery, stable);
  const podProblemSuffix = trouble === undefined ? '' : ` (${trouble.text})`;
  const options =
    mayStableBecomeReadyByItself(discovery, stable) && !isFailingByItself(trouble)
      ? ({ expectedRecovery: 'perhaps' } as const)
      : {};
  const about = (state: string) => ({ where, message: `${where} ${state}${podProblemSuffix}.`, ...options });
  const isRollingOut = !status.isGenerationObserved || status.updated < replicas || status.replicas > status.updated;

  if (stable.object.metadata.deletionTimestamp !== undefined) {
    report('stable-terminating', { ...about('is being deleted'), advice: 'Recreate it first.' });
  } else if (stable.paused) {
    const advice = `Run \`kubectl rollout resume deployment/${stable.name}\` first.`;
    report('stable-paused', { ...about('is paused'), advice });
  } else if (replicas === 0) {
    report('stable-zero-replicas', { ...about('has 0 replicas'), advice: buildZeroReplicasAdvice(discovery, stable) });
  } else if (isStableHealthy(discovery, stable)) {
    return;
  } else if (isRollingOut) {
    const countsText = `${status.updated} of ${replicas} pods updated, ${status.ready} ready, ${status.availableReplicas} available, ${status.replicas} total`;
    const advice = discovery.request.isRollback
      ? buildUnhealthyStableAdvice(discovery)
      : 'Wait for it to finish, or undo it.';
    report('stable-rolling-out', { ...about(`is in the middle of a rollout: ${countsText}`), advice });
  } else if (!discovery.request.skipsAnalysis) {
    const state = `has ${status.ready} of ${replicas} pods ready, ${status.availableReplicas} available`;
    report('stable-not-ready', { ...about(state), advice: buildUnhealthyStableAdvice(discovery, trouble) });
  }
};

const formatStableDeploymentName = (discovery: Discovery): string =>
  `Deployment ${discovery.request.namespace}/${discovery.request.deployment}`;

export const listSameNameWorkloadRefs = ({ namespace, deployment }: WorkloadRequest): readonly ObjectRef[] =>
  OTHER_WORKLOADS.map(({ apiVersion, kind, plural }) =>
    createObjectRef({ apiVersion, kind, plural }, namespace, deployment),
  );

/**
 * Returns the name of the Knative Service that this Deployment belongs to, or null if there is none. Knative copies a
 * revision's labels to its Deployment (knative.dev/serving v0.51.0, pkg/reconciler/revision/resources/meta.go).
 */
const findOwningKnativeService = ({ object }: Deployment): string | null =>
  object.metadata.labels?.['serving.knative.dev/service'] ?? null;

/**
 * Reports a `deployment` input that names another kind of workload. A Knative Service is also detected through the
 * labels of its Deployments, because few ServiceAccounts have permission to read Knative Services.
 */
const findUnsupportedWorkloadKind = (cache: ObjectCache, { request, deployments }: Discovery): Finding | null => {
  const { namespace, deployment } = request;
  const workloadKind =
    OTHER_WORKLOADS.find((kind) => cache.get(createObjectRef(kind, namespace, deployment)) !== null) ??
    (deployments.some((candidate) => findOwningKnativeService(candidate) === deployment) ? KNATIVE_SERVICE : null);
  if (workloadKind === null) return null;
  const message = `${formatNotDeploymentMessage(deployment, workloadKind)}.`;
  return createFinding('workload-kind-unsupported', {
    where: `${workloadKind.title} ${namespace}/${deployment}`,
    message,
    advice: `${workloadKind.advice}.`,
  });
};

export const buildDeploymentMissingFinding = (cache: ObjectCache, discovery: Discovery): Finding => {
  const unsupportedKindFinding = findUnsupportedWorkloadKind(cache, discovery);
  if (unsupportedKindFinding !== null) return unsupportedKindFinding;
  const { namespace, deployment } = discovery.request;
  const names = discovery.deployments.map(({ name }) => name);
  const message = `${formatStableDeploymentName(discovery)} does not exist.`;
  const advice = formatNameSuggestion(
    deployment,
    names,
    'The namespace',
    namespace === 'default'
      ? 'Namespace default has no Deployments. It is used when the kubeconfig has no namespace, so set `namespace`.'
      : `Namespace ${namespace} has no Deployments. Check \`namespace\`.`,
  );
  return createFinding('deployment-missing', { where: formatStableDeploymentName(discovery), message, advice });
};

/** Owners of these kinds would revert the rollout's changes, even if their owner reference lacks `controller: true`. */
const REVERTING_OWNER_KINDS = new Set(['Rollout', 'Canary', 'Revision', 'Configuration']);

export const checkStableOwnership = (discovery: Discovery, stable: Deployment, report: ReportFinding): void => {
  const where = formatStableDeploymentName(discovery);
  for (const { controller, kind, name, apiVersion } of stable.object.metadata.ownerReferences ?? []) {
    if (controller !== true && !REVERTING_OWNER_KINDS.has(kind)) continue;
    const message = `${where} is owned by ${kind} ${name} (${apiVersion}), which would revert the rollout's changes.`;
    const advice = buildOwnedDeploymentAdvice(findOwningKnativeService(stable));
    report('controller-owns-stable', { where, message, advice });
  }
};

const buildOwnedDeploymentAdvice = (service: string | null): string =>
  service === null
    ? 'Release through the owning resource, or use a Deployment without an owner.'
    : `It belongs to Knative Service ${service}. ${KNATIVE_SERVICE.advice}.`;
