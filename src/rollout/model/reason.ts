import { z } from 'zod';
import { type Infer, text } from './schema.ts';
import { CAUSES } from './signals.ts';

/** Why a rollout ended as it did. Closed and documented: users write `if:` conditions against these words. */
export const REASONS = {
  completed: 'The new version serves all traffic of the route.',
  'already-running': 'Stable already runs this image and is ready.',
  planned: 'The plan was made and nothing was written.',
  'metric-failed': 'A metric judged the canary worse than it may be.',
  'check-failed': 'The canary did not pass one of `checks`, or could not be asked.',
  'metric-no-data': 'A metric had no data for longer than `no-data-timeout`.',
  'canary-not-ready': 'The canary did not become ready, or lost its last ready pod.',
  'watchdog-not-ready': 'The watchdog did not start or could not read the Lease, so no traffic was shifted.',
  'weight-not-confirmed': 'The router did not confirm a weight, or the traffic does not fit it.',
  'stable-changed': 'Somebody changed the stable Deployment during the rollout.',
  'route-changed': 'Somebody changed our entries of the route during the rollout.',
  'image-moved': 'The image tag names another image now than the one that was judged.',
  'engine-failed':
    'The controller that is followed gave the release up for a reason of its own, or does not take it up.',
  superseded: 'Another release of the Deployment took its place, or a newer push overtook this one.',
  cancelled: 'The workflow run was cancelled.',
  'aborted-by-user': 'A person asked for it.',
  timeout: 'The rollout took longer than `timeout`.',
  'lock-held': 'Another rollout of this Deployment is under way.',
  'lock-lost': 'Another run took the lock; this one writes nothing more.',
  'invalid-config': 'An input or the config file is wrong.',
  forbidden: "A right is missing in the cluster, or the job's token lacks one.",
  'untrusted-event': 'A fork, or somebody who may not write to the repository, caused the run.',
  'deployment-not-found': 'The Deployment does not exist.',
  'service-not-found': 'The Service does not exist, or none selects the stable pods.',
  'ambiguous-service': 'Several Services select the stable pods and none was named, or one selects other pods too.',
  'route-not-found': 'The route does not exist, or none leads to the Service.',
  'ambiguous-route': 'Several routes lead to the Service and none was named.',
  'route-unsupported': 'The route has a form that cannot be split safely.',
  'route-not-accepted': 'A gateway does not accept the route.',
  'stable-not-healthy': 'Stable is paused, scaled to zero, in the middle of a rollout or not ready.',
  autoscaler: 'An autoscaler of stable cannot be held, or is about to scale stable.',
  'policy-mismatch': 'A policy covers stable but would not cover the canary.',
  'unsafe-strategy': 'The strategy of stable would interrupt traffic.',
  'unsafe-labels': 'No labels keep the canary apart from stable.',
  'owned-by-controller': 'Another controller owns an object to be written.',
  'object-exists': 'An object to be created exists already and is not ours.',
  'refused-by-cluster': 'The API server refuses a planned write.',
  'cluster-unreachable': 'The API server could not be reached.',
  'metrics-unreachable': 'The metrics store could not be reached, or refused the credentials.',
  'metric-not-found': 'A metric has no data for stable.',
  'metric-invalid': 'The store refuses a query, or gives several series where one is needed.',
  'promote-failed': 'Promotion could not go on; the healthy copy keeps serving.',
  'stable-not-updated': 'Stable does not run the judged image.',
  'hold-expired': 'The rollout waited longer than `hold`.',
  'approval-timeout': 'Nobody approved in time.',
  paused: 'The job ended on purpose with the rollout open; a later job resumes it.',
  'handed-over': 'The run that holds the lock has the command.',
  listed: 'The open rollouts were listed.',
  translated: 'The releases of another tool were translated, and nothing was written.',
  swept: 'The rollouts that nobody drove were made safe.',
  'sweep-failed': 'A rollout that nobody drives could not be made safe.',
  'no-rollout': 'No rollout of this Deployment is open.',
  'command-refused': 'The command does not fit this rollout, or its sender may not give it.',
  'nothing-to-roll-back': 'There is no earlier version to go back to.',
  'credentials-expire': 'The cluster credentials end before the rollout would.',
  'internal-error': 'A defect of this action. Please report it.',
} as const satisfies Record<string, string>;

export type ReasonCode = keyof typeof REASONS;

export const isReasonCode = (code: string): code is ReasonCode => Object.hasOwn(REASONS, code);

export const reasonCode = z.custom<ReasonCode>(
  (value) => typeof value === 'string' && isReasonCode(value),
  'no known reason code',
);

export const reasonSchema = z.object({
  code: reasonCode,
  text,
  /** The metric that failed or had no data. */
  metric: text.nullable(),
  /** Which of a preset's signals it was. */
  cause: z.enum(CAUSES).exactOptional(),
});
/** A reason with the sentence that the reader sees. */
export type Reason = Infer<typeof reasonSchema>;
