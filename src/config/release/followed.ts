// Reads the inputs for a release that Argo Rollouts or Flagger carries out.
import { finding } from '../../findings/finding.ts';
import { findingAt, renderFinding } from '../../findings/position.ts';
import type { FollowedControlSpec } from '../../rollout/model/external-spec.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import { choiceOf, isRolloutNamed, type Reading } from '../text/fields.ts';

/** The inputs that Flagger or Argo Rollouts would ignore, grouped by the advice to show. */
const CONTROLLER_OWNED_INPUTS: readonly (readonly [advice: string, names: readonly string[]])[] = [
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

export const readEngine = (reader: Reading): Pick<Spec, 'engine'> =>
  choiceOf(reader, 'engine', ['auto', 'none'], 'auto') === 'none' ? { engine: 'none' } : {};

/** Reads the settings that only apply if Flagger or Argo Rollouts manages the workload. */
export const readFollowed = (reader: Reading, manifest: Spec['manifest']): Pick<Spec, 'followed'> => {
  if (reader.follows !== true) return {};
  const foreign = CONTROLLER_OWNED_INPUTS.flatMap(([advice, names]) =>
    names.flatMap((name) => {
      const place = reader.given(name)?.tree.place;
      return place === undefined
        ? []
        : [findingAt('input-owned-by-controller', place, `Remove \`${name}\`. ${advice}`)];
    }),
  );
  const isKindNamed = isRolloutNamed(reader) || (manifest !== null && manifest.deployment['kind'] !== 'Deployment');
  return { followed: { foreign, isKindNamed, otherwise: [] } };
};

/**
 * The warning for a release without `metrics`. It does not apply under Flagger or Argo Rollouts, which run their own
 * analysis.
 */
export const NO_METRICS_WARNING = finding(
  'metrics-not-configured',
  'metrics',
  'No `metrics` are configured, so canary analysis only checks pod readiness',
);
export const NO_METRICS = renderFinding(NO_METRICS_WARNING);

export const followedControl = (
  reader: Reading,
  { engine, timeoutMs }: Pick<Spec, 'engine' | 'timeoutMs'>,
): FollowedControlSpec => ({
  ...(engine === undefined ? {} : { engine }),
  ...(reader.follows === true ? { followed: { isKindNamed: isRolloutNamed(reader), timeoutMs } } : {}),
});
