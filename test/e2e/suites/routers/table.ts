import type { Figure } from '../../harness/claims.ts';
import { listAt, textAt } from '../../harness/json.ts';
import { aligned } from '../../harness/table.ts';
import { percent } from '../../harness/traffic.ts';
import type { RouterRow } from './rows.ts';

/** A router case's results, for its row of the table. */
export interface Found {
  /** The verification levels of the report's steps, such as `V1`. */
  readonly rungs: readonly string[];
  /** True if a mock wrote the controller's status. */
  readonly isPlayed: boolean;
  /** True if real requests went through the router's data plane. */
  readonly hasUsers: boolean;
  readonly figures: readonly Figure[];
  /** The number of failed assertions. */
  readonly failed: number;
}

const TABLE_HEADER = [
  'router',
  'kind',
  'schema',
  'conformance',
  'data plane',
  'lost requests',
  'share error',
  'rung reached',
];

/** Lists the levels at which the report says that the weights were confirmed. */
export const rungsOf = (result: unknown): readonly string[] =>
  [...new Set(listAt(result, 'steps').map((step) => textAt(step, 'verification')))].sort();

const formatLostRequestsCell = (figures: readonly Figure[]): string => {
  const requests = figures.filter((figure) => figure.kind === 'requests');
  const sum = (key: 'sent' | 'lost'): number => requests.reduce((total, figure) => total + figure[key], 0);
  return requests.length === 0 ? '' : `${sum('lost')}/${sum('sent')}`;
};

const formatShareErrorCell = (figures: readonly Figure[]): string => {
  const errors = figures.filter((figure) => figure.kind === 'share-error').map(({ value }) => value);
  return errors.length === 0 ? '' : `${percent(Math.max(...errors)).replace(' %', '')} points`;
};

const formatVerificationCell = ({ rungs, isPlayed, failed }: Found): string =>
  [
    rungs.length === 0 && failed === 0 ? 'planned only' : rungs.join(', '),
    isPlayed ? '(status played)' : '',
    failed === 0 ? '' : `${failed} CLAIMS FAILED`,
  ]
    .filter((text) => text !== '')
    .join(' ');

/** Names the data plane, or the way in which a router without one is tested. */
const formatDataPlaneCell = ({ plane, proxy, schema }: RouterRow, { hasUsers }: Found): string => {
  if (plane !== null) return hasUsers ? plane : `${plane}: no users in this form`;
  if (proxy !== undefined) return 'none: see the suite proxies';
  return schema === 'own schema' ? 'none: own schema' : 'none: schema only';
};

/** Formats one row for each case that was run. `conformance` is keyed by router name. */
export const routersTable = (
  rows: readonly RouterRow[],
  results: ReadonlyMap<string, Found>,
  conformance: ReadonlyMap<string, string>,
): string =>
  aligned([
    TABLE_HEADER,
    ...rows.flatMap((row) => {
      const result = results.get(row.name);
      if (result === undefined) return [];
      const kind = row.by === undefined ? row.kind : `${row.kind} ${row.by}`;
      const { figures } = result;
      const conformanceText = conformance.get(row.router) ?? 'not run';
      return [
        [
          row.router,
          kind,
          row.schema,
          conformanceText,
          formatDataPlaneCell(row, result),
          formatLostRequestsCell(figures),
          formatShareErrorCell(figures),
          formatVerificationCell(result),
        ],
      ];
    }),
  ]);
