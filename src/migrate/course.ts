// The steps of a translated release.
import { formatDuration } from '../config/text/durations.ts';
import { COHORT_NAME, COHORT_VALUE } from '../rollout/model/cohort-text.ts';
import type { Ms } from '../util/units.ts';
import { type Field, textAt } from './read/field.ts';
import { becomes, byHand, changed, type Keys, type Row, remark } from './row.ts';

export interface Held {
  /** In percent. */
  readonly weight: number;
  readonly intervalMs: Ms;
  readonly approval: boolean;
}

export const MINUTE: Ms = 60_000;
/** Used if the source has no partial traffic step. */
export const LOW_WEIGHT = 10;
const HOUR: Ms = 60 * MINUTE;
/** The default of `timeout`, less an hour for pods and promotion. */
const FITS_MS: Ms = 4 * HOUR;

export const APPROVAL =
  'The step gets `approval: true`. Approve with `/canary resume` or `command: resume`. Without approval, it rolls back after `approval-timeout` (default 1h).';
export const BEFORE_USERS =
  'To require approval before the job starts, give it an `environment` with required reviewers.';

/** The other tools accept a weight finer than one pod, so it must be accepted here too. */
export const byPodsRow = (field: Field): Row =>
  changed(
    field,
    'Without a router, traffic is split by pod count and stable keeps all its pods. With `allow: rounding`, one pod may get more than the first weight. The plan shows the actual share.',
    { route: 'replicas', allow: ['rounding'] },
  );

const keysOf = (steps: readonly Held[]): Keys => {
  const all = steps.map(({ weight, intervalMs, approval }) => ({
    weight,
    interval: formatDuration(intervalMs || MINUTE),
    ...(approval ? { approval } : {}),
  }));
  const interval = all[0]?.interval ?? '';
  return all.every((step) => step.interval === interval && !('approval' in step))
    ? { weights: all.map(({ weight }) => weight).join(', '), interval }
    : { steps: all };
};

/** A release that needs more than the default `timeout`. */
export const timeoutRows = (field: Field, total: Ms): readonly Row[] => {
  const long = `The steps take \`${formatDuration(total)}\` and occupy a runner throughout, but GitHub-hosted jobs stop after 6h. Shorten the steps, use a self-hosted runner with \`timeout-minutes\`, or keep the controller.`;
  return total > FITS_MS ? [remark(byHand(field, long, { timeout: formatDuration(total + HOUR) }))] : [];
};

/** The steps in their shortest form, and their total duration. `isGated`: approval is required even without a step. */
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
  const total = steps.reduce((sum, { intervalMs }) => sum + intervalMs, 0);
  return [remark(becomes(field, keysOf(steps))), ...timeoutRows(field, total)];
};

const SWITCH =
  "Converted to `route: selector`, which switches the Service's selector. Before the switch, only `checks`, `load` and pod health apply. `metrics` are analysed after it, while the old version is kept for an instant rollback.";

/** Blue-green without a router. `isGated`: the switch needs approval. */
export const switchRows = (field: Field, beforeMs: Ms, afterMs: Ms, isGated: boolean): readonly Row[] => {
  const [interval, kept] = [formatDuration(beforeMs), formatDuration(afterMs)];
  const steps = isGated
    ? {
        steps: [
          { weight: 0, interval, approval: true },
          { weight: 100, interval: kept },
        ],
      }
    : { strategy: 'blue-green', interval, 'keep-stable': kept };
  return [remark(changed(field, SWITCH, { route: 'selector', ...steps })), ...timeoutRows(field, beforeMs + afterMs)];
};

/** Why a weight cannot follow the steps so far; null: it can. */
export const unfit = (weight: number, before: readonly Held[], byPods: boolean): string | null => {
  if (weight < (before.at(-1)?.weight ?? 0)) return 'Not converted, because weights can only increase.';
  return byPods && weight >= 100
    ? 'With replica-based splitting, the canary never gets all traffic. Stable is updated instead.'
    : null;
};

/** One cookie among others, as the documentation of Flagger writes it: `^(.*?;)?(type=insider)(;.*)?$`. */
const ONE_COOKIE = /^\^?(?:\(\.\*\??; ?[*?]?\)\?|\.\*)?\(?([\w-]+)=([\w-]+)\)?(?:\(;\.\*\)\?|\.\*)?\$?$/;

export const cohortOf = (kind: 'header' | 'cookie', name: string, value: string): string | null =>
  COHORT_NAME.test(name) && COHORT_VALUE.test(value) ? `${kind} ${name}=${value}` : null;

/** A header with `exact` or `regex`, as `match` and `preview` take it; null: it stands for more than one value. */
export const cohortIn = (header: string, matcher: Field, isNginx = false): string | null => {
  const [exact, regex] = [textAt(matcher, 'exact'), textAt(matcher, 'regex')];
  if (header.toLowerCase() !== 'cookie') return cohortOf('header', header, exact || regex.replace(/^\^(.*)\$$/, '$1'));
  // Only for ingress-nginx is `exact` a cookie's name (flagger 1.44.0, pkg/router/ingress.go); elsewhere it is the header.
  const [, name = isNginx ? exact : '', value = 'always'] = ONE_COOKIE.exec(exact || regex) ?? [];
  return cohortOf('cookie', name, value);
};

export const ONE_COHORT =
  'Users can only be selected by one exact header or cookie value, as `header NAME=VALUE` or `cookie NAME=VALUE`. Have your CDN or login service set one for the whole group.';
