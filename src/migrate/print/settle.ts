// Merges rows into a configuration, and drops those that fail validation.
import { INPUTS } from '../../config/inputs/inputs.ts';
import type { Catalogue } from '../../config/release/routes.ts';
import { listed } from '../../config/text/words.ts';
import type { ConfigFinding } from '../../findings/position.ts';
import { canonical, fieldsOf, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { byHand, type Inputs, type Keys, type Row } from '../row.ts';
import { CONFIG_PATH, check } from './check.ts';

export interface Settled {
  readonly rows: readonly Row[];
  /** null: there is nothing that a release would accept. */
  readonly keys: { readonly config: Keys; readonly inputs: Inputs } | null;
  readonly warnings: readonly string[];
}

const keysIn = (row: Row): Keys => ({ ...row.config, ...row.inputs });

const refusedRow = (row: Row, text: string): Row => ({ ...row, ...byHand(row.field, text), inputs: {} });

/** If the controller has one value per metric or step and we have one in total, the first wins. */
const withoutRivals = (rows: readonly Row[]): readonly Row[] => {
  const first = new Map<string, Json>();
  return rows.map((row) => {
    const single = Object.entries(keysIn(row)).filter(([, value]) => !Array.isArray(value));
    const taken = single.filter(([key, value]) => (first.get(key) ?? value) !== value).map(([key]) => key);
    if (taken.length > 0)
      return refusedRow(
        row,
        `Not converted. A release has only one ${listed(taken.slice(0, 1))}, and an earlier field set a different value.`,
      );
    for (const [key, value] of single) first.set(key, value);
    return row;
  });
};

/** A controller may split traffic on several kinds of router at once. */
const withOneRouter = (rows: readonly Row[], { routeKinds }: Catalogue): readonly Row[] => {
  const routerOf = ({ config = {} }: Row): string | undefined =>
    routeKinds.find(({ aliases }) => aliases.includes(String(config['route']).split('/')[0] ?? ''))?.router;
  const first = rows.map(routerOf).find((router) => router !== undefined);
  const text = `Not converted. A rollout uses one router, here \`${first}\`. Requests through this route stay on stable. See the plan for what that requires.`;
  return rows.map((row) => ((routerOf(row) ?? first) === first ? row : refusedRow(row, text)));
};

const withOwnNames = (items: readonly Json[]): readonly Json[] => {
  const names = items.map((item) => textOf(fieldsOf(item)['name']));
  return items.map((item, index) => {
    const earlier = names.slice(0, index).filter((name) => name !== null && name === names[index]).length;
    return earlier === 0 ? item : { ...(item as Keys), name: `${names[index]} (${earlier + 1})` };
  });
};

const joined = (values: readonly Json[]): Json => {
  if (!Array.isArray(values[0])) return values[0] ?? null;
  const all = (values as readonly (readonly Json[])[]).flat();
  const items = [...new Map(all.map((item) => [canonical(item), item])).values()];
  return items.length === 1 && typeof items[0] === 'string' ? items[0] : withOwnNames(items);
};

/** In the order of the documentation. */
const merged = (all: readonly Keys[]): Keys => {
  const rank = (key: string): number => INPUTS.findIndex(({ name }) => name === key);
  const keys = [...new Set(all.flatMap(Object.keys))].sort((one, other) => rank(one) - rank(other));
  const valuesOf = (key: string): readonly Json[] => all.filter((one) => key in one).map((one) => one[key] ?? null);
  return Object.fromEntries(keys.map((key) => [key, joined(valuesOf(key))]));
};

/** `language` is only needed when `store` is set. */
const withoutLanguage = (config: Keys): Keys =>
  'metrics' in config
    ? { ...config, metrics: (config['metrics'] as readonly Keys[]).map(({ language: _, ...metric }) => metric) }
    : config;

export const keysOf = (rows: readonly Row[]): NonNullable<Settled['keys']> => {
  const config = merged(rows.map((row) => row.config ?? {}));
  const inputs = merged(rows.map((row) => row.inputs ?? {})) as Inputs;
  const whole = 'store' in inputs ? config : withoutLanguage(config);
  const { prometheus, ...rest } = whole;
  // Where credentials go is not for a config file to say.
  const isTrusted = typeof prometheus === 'string' && Object.keys(inputs).some((key) => key.startsWith('prometheus-'));
  return isTrusted ? { config: rest, inputs: merged([inputs, { prometheus }]) as Inputs } : { config: whole, inputs };
};

const keyOf = ({ at: { file, path } }: ConfigFinding): string =>
  file === CONFIG_PATH ? (path.split(/[.[]/)[0] ?? '') : file;

/** Left out, these would release something else, or with less care than today. */
const NEEDED = ['deployment', 'image', 'metrics', 'steps', 'strategy', 'keep-stable'];

/** The rows' keys that pass validation. A row with an invalid key reports the error instead. */
export const settle = (given: readonly Row[], catalogue: Catalogue): Settled => {
  const rows = withOneRouter(withoutRivals(given), catalogue);
  const keys = keysOf(rows);
  if (!rows.some((row) => 'deployment' in keysIn(row))) return { rows, keys: null, warnings: [] };
  const { issues, warnings } = check(keys.config, keys.inputs, catalogue);
  const [issue] = issues;
  if (issue === undefined) return { rows, keys, warnings };
  const key = keyOf(issue);
  const text = `The converted \`${key}\` would be invalid. ${issue.message}.`;
  const isCause = (row: Row): boolean => key in keysIn(row);
  if (!rows.some(isCause))
    return { rows: [...rows, ...rows.slice(0, 1).map((row) => refusedRow(row, text))], keys: null, warnings: [] };
  const rest = rows.map((row) => (isCause(row) ? refusedRow(row, `Not converted. ${text}`) : row));
  return NEEDED.includes(key) ? { rows: rest, keys: null, warnings: [] } : settle(rest, catalogue);
};
