import { parseQuery, selectorsOf } from '../promql/expression.ts';
import { reachOf } from '../promql/ranges.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { MeasuredSpec } from '../rollout/model/spec.ts';
import type { Ms } from '../util/units.ts';
import { shortestWindow } from './query-windows.ts';
import { measure } from './threshold.ts';

/** `level:metric:rate5m`, https://prometheus.io/docs/practices/rules/#naming */
const RECORDED_RANGE = /\w:\w*\d[smhd]\b/;

/** The default of `terminationGracePeriodSeconds`: so long a pod that ends may still be scraped. */
const ENDING_MS: Ms = 30_000;

/** By its name stable is the same before and after its update. Where the query has the old version then, in words. */
const holdsOldVersion = (
  { plan, stage }: Rollout,
  { query, store, endpoint }: MeasuredSpec,
  now: Ms,
): string | null => {
  if (store !== undefined || endpoint !== undefined || placeholdersIn(query).some(({ name }) => name === 'pods'))
    return null;
  const reach = reachOf(query);
  const isRecorded = selectorsOf(parseQuery(query)).some(({ metric }) => RECORDED_RANGE.test(metric ?? ''));
  if (reach === 'range' || isRecorded)
    return 'the range of the query still holds the old version, which was beyond the limit; `[{{window}}]` would not';
  const areEnding = stage.name === 'return-some' && now - stage.since < ENDING_MS + shortestWindow(plan);
  return reach === 'nothing' && areEnding
    ? 'the store may still have pods of the old version, which was beyond the limit'
    : null;
};

/**
 * Why a number of the updated stable that is beyond its limits does not speak against it; null: it does. The old version was
 * beyond them too, as where the release is the fix, and the query still counts it.
 */
export const inherited = (rollout: Rollout, spec: MeasuredSpec, now: Ms): string | null => {
  const last = rollout.steps
    .flatMap(({ metrics }) => metrics)
    .findLast(({ name, stable }) => name === spec.name && stable !== null);
  const wasBeyond = last?.stable != null && measure(spec, last.stable, last.canary).kind === 'failed';
  return wasBeyond ? holdsOldVersion(rollout, spec, now) : null;
};
