import type { Figure } from '../../harness/claims.ts';
import { listAt, textAt } from '../../harness/json.ts';
import { aligned } from '../../harness/table.ts';
import { percent } from '../../harness/traffic.ts';
import type { RouterRow } from './rows.ts';

/** What a case found for its row. */
export interface Found {
  /** Of the report's steps: `V1`. */
  readonly rungs: readonly string[];
  readonly isPlayed: boolean;
  /** Whether real requests went through its data plane. */
  readonly hasUsers: boolean;
  readonly figures: readonly Figure[];
  /** Claims that do not hold. */
  readonly failed: number;
}

const HEAD = ['router', 'kind', 'schema', 'conformance', 'data plane', 'lost requests', 'share error', 'rung reached'];

/** How surely each weight was confirmed, as the report tells it. */
export const rungsOf = (result: unknown): readonly string[] =>
  [...new Set(listAt(result, 'steps').map((step) => textAt(step, 'verification')))].sort();

const lostText = (figures: readonly Figure[]): string => {
  const requests = figures.filter((figure) => figure.kind === 'requests');
  const sum = (key: 'sent' | 'lost'): number => requests.reduce((total, figure) => total + figure[key], 0);
  return requests.length === 0 ? '' : `${sum('lost')}/${sum('sent')}`;
};

const errorText = (figures: readonly Figure[]): string => {
  const errors = figures.filter((figure) => figure.kind === 'share-error').map(({ value }) => value);
  return errors.length === 0 ? '' : `${percent(Math.max(...errors)).replace(' %', '')} points`;
};

const rungText = ({ rungs, isPlayed, failed }: Found): string =>
  [
    rungs.length === 0 && failed === 0 ? 'planned only' : rungs.join(', '),
    isPlayed ? '(status played)' : '',
    failed === 0 ? '' : `${failed} CLAIMS FAILED`,
  ]
    .filter((text) => text !== '')
    .join(' ');

/** Without a data plane, what stands for it. */
const planeText = ({ plane, proxy, schema }: RouterRow, { hasUsers }: Found): string => {
  if (plane !== null) return hasUsers ? plane : `${plane}: no users in this form`;
  if (proxy !== undefined) return 'none: see the suite proxies';
  return schema === 'own schema' ? 'none: own schema' : 'none: schema only';
};

/** One row for each that was run. `conformance`: by router. */
export const routersTable = (
  rows: readonly RouterRow[],
  found: ReadonlyMap<string, Found>,
  conformance: ReadonlyMap<string, string>,
): string =>
  aligned([
    HEAD,
    ...rows.flatMap((row) => {
      const one = found.get(row.name);
      if (one === undefined) return [];
      const kind = row.by === undefined ? row.kind : `${row.kind} ${row.by}`;
      const { figures } = one;
      const told = conformance.get(row.router) ?? 'not run';
      return [
        [row.router, kind, row.schema, told, planeText(row, one), lostText(figures), errorText(figures), rungText(one)],
      ];
    }),
  ]);
