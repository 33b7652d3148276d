import { z } from 'zod';
import { flagSchema, type Infer, textSchema } from './schema.ts';
import { PRESET_FAILURE_CAUSES } from './signals.ts';

/**
 * The reason codes that explain how a rollout ended. The list is closed and documented, because users write `if:`
 * conditions against the codes.
 */
export const REASONS = {
  completed: 'The new version serves all traffic on the route.',
  'canary-passed': 'With `until: verdict`, the canary passed and was removed. Stable was not updated.',
  'nothing-to-test':
    'With `until: verdict`, no canary ran: stable does not exist yet, its pods do not change, or none could be placed.',
  'already-running': 'Stable already runs this image and is ready.',
  planned: 'The plan was created. Nothing was changed.',
  'metric-failed': 'The canary failed the analysis of a metric.',
  'check-failed': 'One of `checks` failed or could not run.',
  'metric-no-data': 'A metric had no data for longer than `no-data-timeout`.',
  'canary-not-ready': 'The canary did not become ready, or lost its last ready pod.',
  'watchdog-not-ready': 'The watchdog did not start or could not read the Lease, so no traffic was shifted.',
  'weight-not-confirmed': 'The router did not confirm a weight, or the measured traffic does not match it.',
  'stable-changed': 'The stable Deployment was changed during the rollout.',
  'route-changed': "The route's weights or backends were changed during the rollout.",
  'image-moved': 'The image tag now points to a different image than the one that was analysed.',
  'engine-failed': 'Flagger or Argo Rollouts aborted the release for its own reason, or did not start it.',
  superseded: 'A newer release or push superseded this one.',
  cancelled: 'The workflow run was cancelled.',
  'aborted-by-user': 'A user aborted the rollout.',
  timeout: 'The rollout exceeded `timeout`.',
  'already-failed': 'A retried hook did not test a version again that failed or was aborted.',
  'lock-held': 'Another rollout of this Deployment is in progress.',
  'lock-lost': 'Another run took over the lock. This run makes no further changes.',
  'invalid-config': 'An input or the config file is invalid.',
  forbidden: "An RBAC permission or a permission of the job's token is missing.",
  'untrusted-event': 'The run was triggered by a fork, or by a user without write access to the repository.',
  'deployment-not-found': 'The Deployment does not exist.',
  'service-not-found': 'The Service does not exist, or none selects the stable pods.',
  'ambiguous-service':
    'Several Services select the stable pods and none was specified, or the Service also selects other pods.',
  'route-not-found': 'The route does not exist, or no route points to the Service.',
  'ambiguous-route': 'Several routes point to the Service and none was specified.',
  'route-unsupported': 'The route cannot be split safely.',
  'route-not-accepted': 'A gateway does not accept the route.',
  'stable-not-healthy': 'Stable is paused, scaled to zero, still rolling out or not ready.',
  autoscaler: "Stable's autoscaler cannot be pinned, or is about to scale stable.",
  'policy-mismatch': 'A policy applies to stable but would not apply to the canary.',
  'unsafe-strategy': "Stable's update strategy would interrupt traffic.",
  'unsafe-labels': 'No labels distinguish the canary from stable.',
  'owned-by-controller': 'Another controller owns an object that the action must change.',
  'object-exists': 'An object that the action must create already exists, and the action does not manage it.',
  'refused-by-cluster': 'The API server rejected a planned change.',
  'cluster-unreachable': 'The API server is unreachable.',
  'metrics-unreachable': 'The metrics provider is unreachable, or rejected the credentials.',
  'metric-not-found': 'A metric has no data for stable.',
  'metric-invalid': 'The metrics provider rejected a query, or returned several series instead of one.',
  'migration-failed': 'A migration Job or a pre-upgrade hook failed before the canary started.',
  'release-incomplete': 'Stable has the new version, but a follower, a hook or another object failed or is still due.',
  'promote-failed': 'The promotion could not continue. The healthy version keeps serving.',
  'stable-not-updated': 'Stable does not run the analysed image.',
  'hold-expired': 'The rollout was paused for longer than `hold`.',
  'approval-timeout': 'The step was not approved in time.',
  paused: 'The job ended with the rollout paused. A later job resumes it.',
  'handed-over': 'The command was passed to the run that holds the lock.',
  listed: 'The rollouts in progress were listed.',
  translated: "Another tool's configuration was translated. Nothing was changed.",
  swept: 'Orphaned rollouts were recovered.',
  'sweep-failed': 'An orphaned rollout could not be recovered.',
  'no-rollout': 'No rollout of this Deployment is in progress.',
  'command-refused': 'The command does not apply to this rollout, or its sender is not authorised.',
  'nothing-to-roll-back': 'There is no previous version to roll back to.',
  'credentials-expire': 'The cluster credentials expire before the rollout would finish.',
  'internal-error': 'A bug in this action. Please report it.',
} as const satisfies Record<string, string>;

export type ReasonCode = keyof typeof REASONS;

export const isReasonCode = (code: string): code is ReasonCode => Object.hasOwn(REASONS, code);

export const reasonCodeSchema = z.custom<ReasonCode>(
  (value) => typeof value === 'string' && isReasonCode(value),
  'unknown reason code',
);

export const reasonSchema = z.object({
  code: reasonCodeSchema,
  text: textSchema,
  /**
   * The name of the metric that failed or had no data, or null. It need not be in the plan's metrics: it can also be
   * `pods`, a metric of the generated load, or a metric of Flagger or Argo Rollouts.
   */
  metric: textSchema.nullable(),
  /**
   * The additional check of a metrics preset, such as `client-errors` or `per-route`, that caused the failure.
   * `checkCanaryIdleAfterSwitch` also sets `no-users`, even for a metric that is not from a preset. `oom-killed` comes
   * from the pods' status.
   */
  cause: z.enum([...PRESET_FAILURE_CAUSES, 'oom-killed']).exactOptional(),
  /** With the cause `client-errors`, true if stable returned the status too, but only while both versions served. */
  areVersionsMixed: flagSchema,
  /** True if the cluster kept the pods from running, so that the failure says nothing about the version. */
  isClusterFault: flagSchema,
  /** With `isClusterFault`, set if the pods did not fit into the nodes or a ResourceQuota. */
  shortage: z.enum(['nodes', 'quota']).exactOptional(),
  /** With the code `metric-no-data`, true if neither version had users. */
  isServiceIdle: flagSchema,
  /** True if the canary's image could not be pulled, so that the version never ran. */
  isImageMissing: flagSchema,
  /**
   * With the code `superseded`, true if the newer release requests the version that stable already runs. It is only set
   * if the user's own deploy step updates stable.
   */
  isRevert: flagSchema,
  /** With the code `aborted-by-user`, the sender of the command. */
  abortedBy: textSchema.exactOptional(),
  /** Set if the cause is another Deployment of the same release. */
  deployment: textSchema.exactOptional(),
  /**
   * Set with `deployment` if the cause is a migration, Helm or another object, for which that Deployment only reports.
   */
  isReleaseWide: flagSchema,
});
/** A reason code, together with the sentence that is shown to the user. */
export type Reason = Infer<typeof reasonSchema>;

/** True if a user stopped the rollout, which says nothing against the version. */
export const isAbortReason = (reason: Reason | null): boolean =>
  reason?.code === 'cancelled' || reason?.code === 'aborted-by-user';

export const createAbortReason = (abortedBy: string): Reason => ({
  code: 'aborted-by-user',
  text: `Aborted by ${abortedBy}`,
  metric: null,
  abortedBy,
});
