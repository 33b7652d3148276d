// Determines whether this action, Flagger or Argo Rollouts releases a workload.

import { readObjects } from '../../base/calls/read-objects.ts';
import { createApiTimeout } from '../../base/calls/retry.ts';
import type { RuleId } from '../../base/findings/catalog/index.ts';
import type { Finding } from '../../base/findings/finding.ts';
import { hasConfigPosition } from '../../base/findings/position.ts';
import { parseDeployment } from '../../base/kube/deployment.ts';
import { DEPLOYMENT, SERVICE } from '../../base/kube/objects.ts';
import { createObjectRef } from '../../base/kube/refs.ts';
import { serviceSelectsLabels } from '../../base/kube/selecting.ts';
import { type JobResult, toJobResult } from '../../base/model/outcome.ts';
import type { ReasonCode } from '../../base/model/reason.ts';
import { checkRbacPermissions } from '../../preflight/permissions/rbac.ts';
import type { ControllerPoll } from './context.ts';
import {
  type ControllerListing,
  findControllerObjectByName,
  findPodTemplateObject,
  findVersionPodOwner,
  listControllerObjects,
  pollController,
} from './observe.ts';
import type { ControllerReleaseInput } from './prepare.ts';

const UNMANAGED_WORKLOAD_RULES: readonly RuleId[] = ['controller-not-ready', 'argo-workload-ref-pods'];

/**
 * Returns true if a Flagger Canary or Argo Rollout refers to the Deployment but does not manage it. This happens during
 * a migration, or after the controller was uninstalled. The signs are that the Deployment's own pods serve traffic, or
 * that `manifest` has yet to create the Deployment.
 */
const isDeploymentUnmanaged = async (input: ControllerReleaseInput, snapshot: ControllerPoll): Promise<boolean> => {
  const { deployment, manifest } = input.spec;
  const { kind, name } = snapshot.controller.getTemplateOwner(snapshot);
  if (kind !== DEPLOYMENT.kind || name !== deployment) return manifest !== null;
  const pollResponse = await pollController(input, snapshot);
  if (pollResponse.kind !== 'ok') return false;
  const templateObject = findPodTemplateObject(pollResponse.value);
  if (templateObject === null) return manifest !== null;
  const { replicas, labels } = parseDeployment(templateObject);
  if (replicas === 0) return false;
  if (findVersionPodOwner(pollResponse.value, 'stable') === null) return true;
  if (snapshot.controller.checkCanStart(pollResponse.value).some(({ rule }) => UNMANAGED_WORKLOAD_RULES.includes(rule)))
    return true;
  // Flagger points the Service at its primary. If the Service selects the Deployment's own pods, the Canary is a
  // leftover.
  const ref = createObjectRef(SERVICE, snapshot.ref.namespace, input.spec.service ?? deployment);
  const readResult = await readObjects(input.cluster, [ref], createApiTimeout());
  const service = readResult.kind === 'read' ? readResult.cache.get(ref) : null;
  return service !== null && serviceSelectsLabels(service, labels);
};

/**
 * Finds the Flagger Canary or Argo Rollout that manages the workload. `owner` is null if there is none, and this action
 * then runs the release itself. Kinds that could not be listed are assumed not to manage the workload, and are returned
 * in `unlistedKinds`.
 */
export const findManagingController = async (
  input: ControllerReleaseInput,
  namespace: string,
): Promise<{ readonly owner: ControllerPoll | null; readonly unread: ControllerListing['unlistedKinds'] }> => {
  const { controller, workloadAdapter, deployment, controllerSettings } = input.spec;
  if (controller === 'none' || workloadAdapter !== undefined) return { owner: null, unread: [] };
  // Cancelling the workflow run aborts the search for Flagger and Argo Rollouts objects, so that the job ends
  // immediately. The search continues if the inputs are meant for one of those controllers.
  const signal =
    controllerSettings === undefined
      ? () => AbortSignal.any([input.cancelSignal, createApiTimeout()])
      : createApiTimeout;
  const { snapshots, unlistedKinds } = await listControllerObjects(input, namespace, signal);
  const snapshot = await findControllerObjectByName(input, snapshots, deployment, controllerSettings?.hasExplicitKind);
  if (snapshot !== null && controllerSettings === undefined && (await isDeploymentUnmanaged(input, snapshot)))
    return { owner: null, unread: unlistedKinds };
  return { owner: snapshot, unread: unlistedKinds };
};

/** The reason codes that pre-flight typically gives when it checks a workload that Flagger or Argo Rollouts manages. */
const CONTROLLER_SYMPTOM_CODES: readonly ReasonCode[] = [
  'deployment-not-found',
  'stable-not-healthy',
  'owned-by-controller',
];

/**
 * Adds warnings to a rejected release about the RBAC permissions needed to detect Flagger or Argo Rollouts. Returns
 * null if their objects could be listed, or if an undetected controller could not explain the rejection.
 */
export const withControllerPermissionHints = async (
  { cluster }: ControllerReleaseInput,
  { outcome }: JobResult,
  unread: ControllerListing['unlistedKinds'],
  namespace: string,
): Promise<JobResult | null> => {
  if (outcome.kind !== 'rejected' || unread.length === 0) return null;
  const { findings, reason } = outcome;
  if (!findings.some(hasConfigPosition) && (findings.length === 0 || !CONTROLLER_SYMPTOM_CODES.includes(reason.code)))
    return null;
  const permissions = unread.flatMap(({ controller }) => controller.permissions);
  const titles = unread.map(({ controller }) => controller.title).join(' or ');
  const hints = (await checkRbacPermissions(cluster, permissions, namespace, createApiTimeout())).map(
    (rbacFinding): Finding => ({
      ...rbacFinding,
      severity: 'warning',
      message: `Could not check whether ${titles} manages this workload. ${rbacFinding.message}`,
    }),
  );
  return toJobResult({ ...outcome, findings: [...findings, ...hints] });
};
