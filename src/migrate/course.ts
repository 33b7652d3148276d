// Builds the step configuration of a converted release.
import { formatDuration } from '../config/text/durations.ts';
import { COHORT_NAME, COHORT_VALUE } from '../rollout/model/cohort-text.ts';
import type { Ms } from '../util/units.ts';
import { type Field, textAt } from './read/field.ts';
import { becomes, byHand, changed, type Keys, type Row, remark } from './row.ts';

export interface Held {
  /** The canary's traffic weight, in percent. */
  readonly weight: number;
  readonly intervalMs: Ms;
  readonly approval: boolean;
}

export const MINUTE: Ms = 60_000;
/** A step with this weight is added if the source has no partial traffic step. */
export const LOW_WEIGHT = 10;
const HOUR_MS: Ms = 60 * MINUTE;
/** The steps must fit into the default `timeout`, less one hour for pod startup and promotion. */
const MAX_STEPS_DURATION_MS: Ms = 4 * HOUR_MS;

export const APPROVAL =
  'The step gets `approval: true`. Approve with `/canary resume` or `command: resume`. Without approval, it rolls back after `approval-timeout` (default 1h).';
export const BEFORE_USERS =
  'To require approval before the job starts, give it an `environment` with required reviewers.';

/**
 * The other tools accept a weight that is smaller than one pod's share, so the converted release sets `allow:
 * rounding`.
 */
export const byPodsRow = (field: Field): Row =>
  changed(
    field,
    'Without a router, traffic is split by pod count and stable keeps all its pods. With `allow: rounding`, one pod may get more than the first weight. The plan shows the actual share.',
    { route: 'replicas', allow: ['rounding'] },
  );

const buildStepsConfig = (steps: readonly Held[]): Keys => {
  const stepConfigs = steps.map(({ weight, intervalMs, approval }) => ({
    weight,
    interval: formatDuration(intervalMs || MINUTE),
    ...(approval ? { approval } : {}),
  }));
  const interval = stepConfigs[0]?.interval ?? '';
  return stepConfigs.every((step) => step.interval === interval && !('approval' in step))
    ? { weights: stepConfigs.map(({ weight }) => weight).join(', '), interval }
    : { steps: stepConfigs };
};

/** Raises `timeout` and adds a manual step if the steps take too long for the default. */
export const timeoutRows = (field: Field, totalMs: Ms): readonly Row[] => {
  const note = `The steps take \`${formatDuration(totalMs)}\` and occupy a runner throughout, but GitHub-hosted jobs stop after 6h. Shorten the steps, use a self-hosted runner with \`timeout-minutes\`, or keep the controller.`;
  return totalMs > MAX_STEPS_DURATION_MS
    ? [remark(byHand(field, note, { timeout: formatDuration(totalMs + HOUR_MS) }))]
    : [];
};

/**
 * Converts the steps to the shortest equivalent configuration, and checks their total duration. `isGated` is true if
 * approval is required even when there are no steps.
 */
export const courseRows = (field: Field, steps: readonly Held[], isGated = false): readonly Row[] => {
  if (steps.every(({ weight }) => weight === 0) && (isGated || steps.length > 0))
    return [
      remark(changed(field, `The source has no partial traffic step, so a ${LOW_WEIGHT}% step is added.`)),
      ...courseRows(field, [...steps, { weight: LOW_WEIGHT, intervalMs: MINUTE, approval: isGated }]),
    ];
  if (steps.length === 0)
    return [
      remark(
        changed(field, 'The source has no partial traffic step, so the default `weights` apply, for one minute each.', {
          interval: '1m',
        }),
      ),
    ];
  const totalMs = steps.reduce((sum, { intervalMs }) => sum + intervalMs, 0);
  return [remark(becomes(field, buildStepsConfig(steps))), ...timeoutRows(field, totalMs)];
};

const SELECTOR_SWITCH_NOTE =
  "Converted to `route: selector`, which switches the Service's selector. Before the switch, only `checks`, `load` and pod health apply. `metrics` are analysed after it, while the old version is kept for an instant rollback.";

/**
 * Converts a blue-green release without a router to `route: selector`. `isGated` is true if the switch needs approval.
 */
export const switchRows = (field: Field, beforeMs: Ms, afterMs: Ms, isGated: boolean): readonly Row[] => {
  const [interval, keepStable] = [formatDuration(beforeMs), formatDuration(afterMs)];
  const steps = isGated
    ? {
        steps: [
          { weight: 0, interval, approval: true },
          { weight: 100, interval: keepStable },
        ],
      }
    : { strategy: 'blue-green', interval, 'keep-stable': keepStable };
  return [
    remark(changed(field, SELECTOR_SWITCH_NOTE, { route: 'selector', ...steps })),
    ...timeoutRows(field, beforeMs + afterMs),
  ];
};

/** Returns the reason why a weight cannot follow the earlier steps, or null if it can. */
export const unfit = (weight: number, earlierSteps: readonly Held[], splitsByReplicas: boolean): string | null => {
  if (weight < (earlierSteps.at(-1)?.weight ?? 0)) return 'Not converted, because weights can only increase.';
  return splitsByReplicas && weight >= 100
    ? 'With replica-based splitting, the canary never gets all traffic. Stable is updated instead.'
    : null;
};

/**
 * Matches a regex that selects one cookie among others, in the form that Flagger's documentation uses:
 * `^(.*?;)?(type=insider)(;.*)?$`.
 */
const SINGLE_COOKIE_PATTERN = /^\^?(?:\(\.\*\??; ?[*?]?\)\?|\.\*)?\(?([\w-]+)=([\w-]+)\)?(?:\(;\.\*\)\?|\.\*)?\$?$/;

export const cohortOf = (kind: 'header' | 'cookie', name: string, value: string): string | null =>
  COHORT_NAME.test(name) && COHORT_VALUE.test(value) ? `${kind} ${name}=${value}` : null;

/**
 * Converts an `exact` or `regex` header matcher to a value for `match` or `preview`. Returns null if it can match more
 * than one value.
 */
export const cohortIn = (header: string, matcher: Field, isNginx = false): string | null => {
  const [exact, regex] = [textAt(matcher, 'exact'), textAt(matcher, 'regex')];
  if (header.toLowerCase() !== 'cookie') return cohortOf('header', header, exact || regex.replace(/^\^(.*)\$$/, '$1'));
  // For ingress-nginx, `exact` is the cookie's name (flagger 1.44.0, pkg/router/ingress.go). For other routers it is
  // the whole Cookie header.
  const [, name = isNginx ? exact : '', value = 'always'] = SINGLE_COOKIE_PATTERN.exec(exact || regex) ?? [];
  return cohortOf('cookie', name, value);
};

export const ONE_COHORT =
  'Users can only be selected by one exact header or cookie value, as `header NAME=VALUE` or `cookie NAME=VALUE`. Have your CDN or login service set one for the whole group.';
