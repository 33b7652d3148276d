import { isSameProvider } from '../../analysis/providers/planned-buckets.ts';
import type { Row } from '../../ports/count-provider.ts';
import { placeholdersIn } from '../../rollout/model/placeholders.ts';
import { inRequests, type ProviderQuery } from '../../rollout/model/provider-kind.ts';
import { bindIn, TARGET_GROUP } from '../../rollout/model/query-language.ts';
import type { BoundQuery } from '../../rollout/model/sample.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { bounded } from '../bounded.ts';
import { type ProviderProblem, type SendOptions, send } from './send.ts';
import { targetGroupsOf } from './target-groups.ts';

/** Stores limit what one user runs at a time, Log Analytics to five. */
const AT_A_TIME = 4;
/** Stores make buckets coarser, or refuse, beyond a few hundred. */
const MOST_BUCKETS = 300;

type Side = 'requests' | 'failures' | 'values';
export type Point = Pick<Row, 'pod' | 'at' | 'isProvisional'> & { readonly value: number };
export type Sides = Readonly<Record<Side, readonly Point[]>>;

export interface Polled {
  readonly query: BoundQuery;
  readonly answer: Result<Sides, ProviderProblem>;
}

export interface Span {
  readonly from: Ms;
  readonly to: Ms;
}

interface Part extends ProviderQuery {
  readonly written: string;
  readonly side: Side;
}

const invalid = (message: string): Result<never, ProviderProblem> =>
  problem({ code: 'metric-invalid', message, retryAfterMs: null });

const textsOf = (query: BoundQuery): readonly (readonly [Side, string])[] => {
  if (query.kind === 'measured') return [['values', query.query]];
  return query.kind === 'counted'
    ? [
        ['requests', query.requests],
        ['failures', query.failures],
      ]
    : [];
};

const partsOf = async (
  { vendor, spec, cluster }: SendOptions,
  query: BoundQuery,
  signal: AbortSignal,
): Promise<Result<readonly Part[], ProviderProblem>> => {
  const { store } = query;
  if (store === undefined || !isSameProvider(store, spec))
    return invalid('the rollout began with another `store`, `bucket` or `delay`; give those of its release');
  const hasGroup = (text: string): boolean => placeholdersIn(text).some(({ name }) => name === TARGET_GROUP);
  const texts = textsOf(query);
  const groups = texts.some(([, text]) => hasGroup(text))
    ? await targetGroupsOf(cluster, store.values, signal)
    : ok([]);
  if (!groups.ok) return invalid(groups.problem);
  const parts: Part[] = [];
  for (const [side, written] of texts) {
    const role = { use: side === 'values' ? 'value' : 'count', isFailures: side === 'failures' } as const;
    // The text may be that of a saved state, which more people can write than hold the store's key.
    const wrong = vendor.problemOf?.({ text: written, ...role }) ?? null;
    if (wrong !== null) return invalid(wrong);
    for (const group of hasGroup(written) ? groups.value : ['']) {
      const values = { ...store.values, window: `${spec.bucketMs / 1000}s`, [TARGET_GROUP]: group };
      const bound = bindIn(vendor.language, written, values);
      if (!bound.ok) return invalid(bound.problem);
      parts.push({ side, ...role, written, text: bound.value });
    }
  }
  return ok(parts);
};

type Answers = ReadonlyMap<Part, Result<readonly Point[], ProviderProblem>>;

/** Requests without their failures would be a pass: a query has all of its parts, or no answer. */
const sidesOf = (parts: readonly Part[], answers: Answers): Polled['answer'] => {
  const sides: Record<Side, readonly Point[]> = { requests: [], failures: [], values: [] };
  for (const part of parts) {
    const answer = answers.get(part) ?? invalid('it was not asked');
    if (!answer.ok) return answer;
    if (part.use === 'count' && !answer.value.every(({ value }) => value >= 0 && value <= Number.MAX_SAFE_INTEGER))
      return invalid(`\`${part.side}\` gives what is no count: a number below 0, or none`);
    sides[part.side] = [...sides[part.side], ...answer.value];
  }
  return ok(sides);
};

/** All queries over one time, in as few requests as the store allows. Never rejects. */
export const look = async (
  options: SendOptions,
  queries: readonly BoundQuery[],
  span: Span,
  signal: AbortSignal,
): Promise<readonly Polled[]> => {
  const { bucketMs, settings, address } = options.spec;
  const from = Math.max(span.from, span.to - MOST_BUCKETS * bucketMs);
  const question = { from, to: span.to, bucketMs, settings, isProxied: address.kind === 'service' };
  const bound = await Promise.all(
    queries.map(async (query) => ({ query, parts: await partsOf(options, query, signal) })),
  );
  const ask = bounded(async (parts: readonly Part[]) => {
    const rows = await send(options, { ...question, queries: parts }, signal);
    return parts.map((part, index) => [part, rows.ok ? ok(pointsOf(rows.value, index)) : rows] as const);
  }, AT_A_TIME);
  const requests = inRequests(
    options.vendor,
    bound.flatMap(({ parts }) => (parts.ok ? parts.value : [])),
  );
  const answers: Answers = new Map((await Promise.all(requests.map((parts) => ask(parts)))).flat());
  return bound.map(({ query, parts }) => ({ query, answer: parts.ok ? sidesOf(parts.value, answers) : parts }));
};

const pointsOf = (rows: readonly Row[], index: number): readonly Point[] =>
  rows.flatMap(({ query, pod, value, ...rest }) =>
    query === index && value !== null ? [{ ...rest, pod: pod || null, value }] : [],
  );
