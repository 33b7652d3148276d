import type { Rollout } from '../rollout.ts';
import type { MeasuredSpec } from '../spec.ts';
import { placeholdersIn } from '../text/placeholders.ts';
import { reachOf } from './asking.ts';
import { measure } from './threshold.ts';

/** By its name stable is the same before and after its update, and a range of the query's own reaches back past that. */
const holdsOldVersion = ({ query, store, endpoint }: MeasuredSpec): boolean =>
  store === undefined &&
  endpoint === undefined &&
  reachOf(query) === 'range' &&
  !placeholdersIn(query).some(({ name }) => name === 'pods');

/**
 * Why a number of the updated stable that is beyond its limits does not speak against it; null: it does. The old version was
 * beyond them too, as where the release is the fix, and the query still counts it.
 */
export const inherited = ({ steps }: Rollout, spec: MeasuredSpec): string | null => {
  const last = steps
    .flatMap(({ metrics }) => metrics)
    .findLast(({ name, stable }) => name === spec.name && stable !== null);
  if (!holdsOldVersion(spec) || last?.stable == null) return null;
  return measure(spec, last.stable, last.canary).kind === 'failed'
    ? 'the range of the query still holds the old version, which was beyond the limit; `[{{window}}]` would not'
    : null;
};
