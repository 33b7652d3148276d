// Inputs of a release that Argo Rollouts or Flagger carries out.
import { finding } from '../../findings/finding.ts';
import { findingAt, renderFinding } from '../../findings/position.ts';
import type { FollowedControlSpec } from '../../rollout/model/external-spec.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import { choiceOf, isRolloutNamed, type Reading } from '../text/fields.ts';

/** Inputs that an external controller would ignore, with advice for each. */
const FOREIGN: readonly (readonly [advice: string, names: readonly string[]])[] = [
  [
    "Configure the steps in the controller's resource",
    ['weights', 'interval', 'steps', 'strategy', 'keep-stable', 'promote-at', 'drain', 'skip-analysis'],
  ],
  [
    "Configure routing in the controller's resource",
    ['route', 'service', 'preview', 'mirror', 'sticky', 'match', 'match-for'],
  ],
  [
    'The controller creates the canary',
    ['canary-deployment', 'copy', 'canary-replicas', 'min-canary-replicas', 'on-failure'],
  ],
  ["Configure tests in the controller's resource", ['checks', 'load']],
  ['The controller does not wait for evidence', ['require-evidence', 'min-requests']],
  [
    "The controller's pauses have no timeout or approver list",
    ['hold', 'approvers', 'self-approval', 'approval-timeout'],
  ],
  [
    'The controller does not depend on a lock or a runner',
    ['lock-wait', 'on-expired', 'watchdog-image', 'watchdog-service-account', 'watchdog-after'],
  ],
];

export const readEngine = (reading: Reading): Pick<Spec, 'engine'> =>
  choiceOf(reading, 'engine', ['auto', 'none'], 'auto') === 'none' ? { engine: 'none' } : {};

/** Settings that only apply if an external controller manages the workload. */
export const readFollowed = (reading: Reading, manifest: Spec['manifest']): Pick<Spec, 'followed'> => {
  if (reading.follows !== true) return {};
  const foreign = FOREIGN.flatMap(([advice, names]) =>
    names.flatMap((name) => {
      const place = reading.given(name)?.tree.place;
      return place === undefined
        ? []
        : [findingAt('input-owned-by-controller', place, `Remove \`${name}\`. ${advice}`)];
    }),
  );
  const isKindNamed = isRolloutNamed(reading) || (manifest !== null && manifest.deployment['kind'] !== 'Deployment');
  return { followed: { foreign, isKindNamed, otherwise: [] } };
};

/** Does not apply under an external controller, which runs its own analysis. */
export const NO_METRICS_WARNING = finding(
  'metrics-not-configured',
  'metrics',
  'No `metrics` are configured, so canary analysis only checks pod readiness',
);
export const NO_METRICS = renderFinding(NO_METRICS_WARNING);

export const followedControl = (
  reading: Reading,
  { engine, timeoutMs }: Pick<Spec, 'engine' | 'timeoutMs'>,
): FollowedControlSpec => ({
  ...(engine === undefined ? {} : { engine }),
  ...(reading.follows === true ? { followed: { isKindNamed: isRolloutNamed(reading), timeoutMs } } : {}),
});
