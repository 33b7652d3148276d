// Who releases a workload: this action, Flagger or Argo Rollouts.

import type { RuleId } from '../findings/catalog/index.ts';
import type { Finding } from '../findings/finding.ts';
import { hasPosition } from '../findings/position.ts';
import { DEPLOYMENT, objectIn, objectRef, SERVICE } from '../kube/objects/objects.ts';
import { selects } from '../kube/objects/selecting.ts';
import { checkRbac } from '../preflight/rbac.ts';
import type { ReasonCode } from '../rollout/model/reason.ts';
import { readAll } from '../rollout/reconciler/observe.ts';
import { type Released, released } from '../rollout/reconciler/run-to-end.ts';
import { deploymentOf } from '../workloads/deployment/read/shape.ts';
import { deadline, type PollResult } from './context.ts';
import { controllerFor, holderIn, type Listed, listControllers, ownerIn, poll } from './observe.ts';
import type { FollowedRelease } from './prepare.ts';

const NOT_TAKEN_OVER: readonly RuleId[] = ['controller-not-ready', 'argo-workload-ref-pods'];

/**
 * A Canary or Rollout may refer to a Deployment without managing it, during a migration or after the controller was
 * uninstalled. The Deployment then serves by its own pods, or is yet to be created from the manifest.
 */
const isUnmanaged = async (input: FollowedRelease, found: PollResult): Promise<boolean> => {
  const { deployment, manifest } = input.spec;
  const { kind, name } = found.controller.holder(found);
  if (kind !== DEPLOYMENT.kind || name !== deployment) return manifest !== null;
  const polled = await poll(input, found);
  if (polled.kind !== 'ok') return false;
  const holder = holderIn(polled.value);
  if (holder === null) return manifest !== null;
  const { replicas, labels } = deploymentOf(holder);
  if (replicas === 0) return false;
  if (ownerIn(polled.value, 'stable') === null) return true;
  if (found.controller.obstacles(polled.value).some(({ rule }) => NOT_TAKEN_OVER.includes(rule))) return true;
  // Flagger points the Service at its primary. Where it selects the Deployment's own pods, the Canary is a leftover.
  const ref = objectRef(SERVICE, found.ref.namespace, input.spec.service ?? deployment);
  const read = await readAll(input.cluster, [ref], deadline());
  const service = read.kind === 'read' ? objectIn(read.seen, ref) : null;
  return service !== null && selects(service, labels);
};

/** `owner`: the Canary or Rollout; null: this action releases the workload, also where those kinds are `unread`. */
export const findOwner = async (
  input: FollowedRelease,
  namespace: string,
): Promise<{ readonly owner: PollResult | null; readonly unread: Listed['unread'] }> => {
  const { engine, workload, deployment, followed } = input.spec;
  if (engine === 'none' || workload !== undefined) return { owner: null, unread: [] };
  // A cancel ends a native release at once, so it must not wait for these calls.
  const signal = followed === undefined ? () => AbortSignal.any([input.cancelled, deadline()]) : deadline;
  const { snapshots, unread } = await listControllers(input, namespace, signal);
  const found = await controllerFor(input, snapshots, deployment, followed?.isKindNamed);
  const isOurs = found === null || (followed === undefined && (await isUnmanaged(input, found)));
  return { owner: isOurs ? null : found, unread };
};

/** How a native release is rejected where a controller owns the workload. */
const LIKE_A_CONTROLLER: readonly ReasonCode[] = ['deployment-not-found', 'stable-not-healthy', 'owned-by-controller'];

/** Adds the RBAC permissions that would have shown the owner. null: an unread controller cannot explain this outcome. */
export const withPermissionHints = async (
  { cluster }: FollowedRelease,
  { outcome }: Released,
  unread: Listed['unread'],
  namespace: string,
): Promise<Released | null> => {
  if (outcome.kind !== 'rejected' || unread.length === 0) return null;
  const { findings, reason } = outcome;
  if (!findings.some(hasPosition) && (findings.length === 0 || !LIKE_A_CONTROLLER.includes(reason.code))) return null;
  const permissions = unread.flatMap(({ controller }) => controller.permissions);
  const titles = unread.map(({ controller }) => controller.title).join(' or ');
  const hints = (await checkRbac(cluster, permissions, namespace, deadline())).map(
    (one): Finding => ({
      ...one,
      severity: 'warning',
      message: `Could not check whether ${titles} manages this workload. ${one.message}`,
    }),
  );
  return released({ ...outcome, findings: [...findings, ...hints] });
};
