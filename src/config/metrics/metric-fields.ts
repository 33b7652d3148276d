import type { ProviderKind } from '../../rollout/model/provider-kind.ts';
import { SIGNALS } from '../../rollout/model/signals.ts';
import type { AskedMetric } from '../../rollout/model/spec.ts';
import { METRIC_KEYS } from '../inputs/config-file-shape.ts';
import { entryOf, type MapTree, type Place, type Report, type ScalarTree } from '../text/tree.ts';
import { nearest } from '../text/words.ts';

/** One metric's map while it is read. */
export interface MetricFields {
  readonly tree: MapTree;
  /** null: not given, or of a wrong shape, which is reported. */
  readonly scalar: (key: string) => ScalarTree | null;
  readonly number: (key: string) => number | null;
  /** Where a mistake in a key is shown. */
  readonly placeOf: (key: string) => Place;
  readonly report: Report;
  /** In whose language its queries are; absent: PromQL. */
  readonly store?: ProviderKind | undefined;
}

export const fieldsOf = (
  tree: MapTree,
  report: Report,
  broken: (path: string) => boolean,
  onBroken: () => void,
): MetricFields => {
  const scalar = (key: string): ScalarTree | null => {
    const value = entryOf(tree, key)?.value;
    if (value === undefined) return null;
    if (value.kind === 'scalar' && !broken(value.place.path)) return value;
    onBroken();
    return null;
  };
  return {
    tree,
    scalar,
    number: (key) => {
      const value = scalar(key)?.value;
      return typeof value === 'number' ? value : null;
    },
    placeOf: (key) => entryOf(tree, key)?.place ?? tree.place,
    report,
  };
};

/** A likely misspelling of one of these keys is reported once, not also as a missing key. */
export const isMisspelt = (tree: MapTree, keys: readonly string[], known: readonly string[]): boolean =>
  tree.entries.some(({ key }) => !known.includes(key) && keys.includes(nearest(key, known) ?? ''));

type Kind = AskedMetric['kind'];

const KINDS = ['counted', 'latency', 'measured', 'preset'] as const satisfies readonly Kind[];
/** The keys that make a metric one of its kind. */
const OWN: Readonly<Record<Kind, readonly string[]>> = {
  counted: ['requests', 'failures'],
  latency: ['histogram'],
  measured: ['query'],
  preset: ['preset'],
};
const EVIDENCE = ['ceiling', 'floor', 'slo', 'burn-rate'];
/** What may be said of a metric of that kind alone; the other keys are for all. */
const LIMITS: Readonly<Record<Kind, readonly string[]>> = {
  counted: EVIDENCE,
  latency: [...EVIDENCE, 'bound', 'unit'],
  measured: ['min', 'max', 'max-increase', 'max-decrease', 'unit', 'failure-limit', 'failed-checks', 'every'],
  preset: [...EVIDENCE, 'bound', ...SIGNALS],
};
const ALL_OWN = KINDS.flatMap((kind) => OWN[kind]);

const slashed = (kind: Kind): string => OWN[kind].map((key) => `\`${key}\``).join('/');
/** `a`, `b` or `c`. */
const joined = (kinds: readonly Kind[], word: 'and' | 'or'): string => {
  const names = kinds.map(slashed);
  const last = names.at(-1) ?? '';
  return names.length < 2 ? last : `${names.slice(0, -1).join(', ')} ${word} ${last}`;
};
const ONE_OF = joined(KINDS, 'or');

/** Which kind of metric it is. null after reporting: none, or several. Keys of other kinds are mistakes, not noise. */
export const kindOf = (tree: MapTree, report: Report): Kind | null => {
  const found = KINDS.filter((kind) => OWN[kind].some((key) => entryOf(tree, key) !== null));
  const [kind, ...others] = found;
  if (kind === undefined) {
    if (!isMisspelt(tree, ALL_OWN, METRIC_KEYS))
      report(
        tree.place,
        `The metric has nothing to measure. Set one of ${ONE_OF}. \`- preset: auto\` covers error rate and latency`,
      );
    return null;
  }
  if (others.length > 0) {
    report(tree.place, `${joined(found, 'and')} cannot be combined. Set one of ${ONE_OF}`);
    return null;
  }
  for (const key of OWN[kind]) {
    if (entryOf(tree, key) === null && !isMisspelt(tree, [key], METRIC_KEYS))
      report(tree.place, `\`${key}\` is missing. An error rate metric needs both \`requests\` and \`failures\``);
  }
  reportForeign(tree, kind, report);
  return kind;
};

const limitInstead = (key: string, kind: Kind): string => {
  if (kind === 'measured')
    return ['ceiling', 'slo', 'bound'].includes(key) ? '. Use `min` and `max` for its thresholds' : '';
  if (!['min', 'max', 'max-increase', 'max-decrease'].includes(key)) return '';
  const times = kind === 'counted' ? '' : ', or `bound` for a latency threshold';
  return `, so it is compared with stable and needs no threshold. Use \`ceiling: 1%\` for a maximum error rate${times}`;
};

const reportForeign = (tree: MapTree, kind: Kind, report: Report): void => {
  for (const { key, place } of tree.entries) {
    const owners = KINDS.filter((one) => LIMITS[one].includes(key));
    if (owners.length === 0 || owners.includes(kind)) continue;
    report(
      place,
      `\`${key}\` is only valid with ${joined(owners, 'or')}. This metric has ${slashed(kind)}${limitInstead(key, kind)}`,
    );
  }
};
