// Inputs of a release that Argo Rollouts or Flagger carries out.
import { finding } from '../../findings/finding.ts';
import { findingAt, renderFinding } from '../../findings/position.ts';
import type { FollowedControlSpec } from '../../rollout/model/external-spec.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import { choiceOf, isRolloutNamed, type Reading } from '../text/fields.ts';

/** Inputs that would be ignored where an engine releases, with what to do. */
const FOREIGN: readonly (readonly [advice: string, names: readonly string[]])[] = [
  ['set the steps there', ['weights', 'interval', 'steps', 'strategy', 'keep-stable', 'promote-at', 'drain']],
  ['set the routing there', ['route', 'service', 'preview', 'mirror', 'match', 'match-for']],
  ['it makes the canary itself', ['canary-deployment', 'copy']],
  ['set its tests there', ['checks']],
  ['it does not wait for evidence', ['require-evidence', 'min-requests']],
  ['its pauses have no end and no list of people', ['hold', 'approvers', 'self-approval', 'approval-timeout']],
  [
    'it needs no lock and no runner',
    ['lock-wait', 'on-expired', 'watchdog-image', 'watchdog-service-account', 'watchdog-after'],
  ],
];

export const readEngine = (reading: Reading): Pick<Spec, 'engine'> =>
  choiceOf(reading, 'engine', ['auto', 'none'], 'auto') === 'none' ? { engine: 'none' } : {};

/** What matters only once it is known that an engine has the workload. */
export const readFollowed = (reading: Reading, manifest: Spec['manifest']): Pick<Spec, 'followed'> => {
  if (reading.follows !== true) return {};
  const foreign = FOREIGN.flatMap(([advice, names]) =>
    names.flatMap((name) => {
      const place = reading.given(name)?.tree.place;
      return place === undefined
        ? []
        : [findingAt('input-owned-by-controller', place, `leave \`${name}\` out; ${advice}`)];
    }),
  );
  const isKindNamed = isRolloutNamed(reading) || (manifest !== null && manifest.deployment['kind'] !== 'Deployment');
  return { followed: { foreign, isKindNamed, otherwise: [] } };
};

/** Untrue under an engine, which has checks of its own. */
export const NO_METRICS_WARNING = finding(
  'metrics-not-configured',
  'metrics',
  'no `metrics` are given: the canary is judged by the readiness of its pods alone',
);
export const NO_METRICS = renderFinding(NO_METRICS_WARNING);

export const followedControl = (
  reading: Reading,
  { engine, timeoutMs }: Pick<Spec, 'engine' | 'timeoutMs'>,
): FollowedControlSpec => ({
  ...(engine === undefined ? {} : { engine }),
  ...(reading.follows === true ? { followed: { isKindNamed: isRolloutNamed(reading), timeoutMs } } : {}),
});
