import { describe, expect, test } from 'vitest';
import { diagonal } from '../many.ts';
import type { Call } from '../sandbox/cluster/requests.ts';
import type { ClusterFault } from '../sandbox/cluster/server.ts';
import type { PrometheusFault } from '../sandbox/prometheus/index.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import type { Shop } from './shop.ts';
import { expectClean, GOOD, inShop, STABLE } from './shop.ts';
import { expectStatus, imageOfStable, stateOf } from './steering.ts';

/** `committed`: past the point of no return. */
const PHASES = ['preparing', 'progressing', 'promoting', 'committed'] as const;
type Phase = (typeof PHASES)[number];

const phaseOf = (shop: Shop): string => {
  const state = stateOf(shop) as (ReturnType<typeof stateOf> & { readonly committedAt?: number | null }) | null;
  return typeof state?.committedAt === 'number' ? 'committed' : (state?.phase ?? '');
};

const refused = (code: number, reason: string): ClusterFault['answer'] => ({
  kind: 'status',
  code,
  reason,
  message: 'by order of the test',
});

interface Trouble {
  readonly what: string;
  readonly answer: ClusterFault['answer'];
  /** Of so many requests in a row. */
  readonly times: number;
  readonly isWriteOnly?: boolean;
}

const TROUBLES: readonly Trouble[] = [
  { what: 'resets connections', answer: { kind: 'reset' }, times: 4 },
  { what: 'is unavailable', answer: refused(503, 'ServiceUnavailable'), times: 4 },
  { what: 'asks for patience', answer: refused(429, 'TooManyRequests'), times: 3 },
  { what: 'loses the answers to writes', answer: { kind: 'lost-answer' }, times: 1, isWriteOnly: true },
  { what: 'reports conflicts', answer: refused(409, 'Conflict'), times: 2, isWriteOnly: true },
  { what: 'says nothing', answer: { kind: 'silence' }, times: 1 },
];

const isObjectWrite = ({ verb, resource, dryRun }: Call): boolean =>
  ['create', 'patch', 'delete'].includes(verb) && !dryRun && !/^(configmaps|leases)$|reviews$/.test(resource);

describe.concurrent('an API server that for a while', () => {
  const cases = diagonal(TROUBLES, PHASES, (trouble, phase) => ({ ...trouble, phase }));

  test.each(cases)('$what while a release is $phase does not keep it from its end', (trouble) =>
    inShop({ rps: 50 }, async (shop) => {
      const { answer, times, phase, isWriteOnly } = trouble;
      const matches = (call: Call): boolean => phaseOf(shop) === phase && (isWriteOnly !== true || isObjectWrite(call));
      const fault: ClusterFault = { matches, answer, times };
      shop.cluster.faults.push(fault);
      const release = await shop.release();

      expect(fault.times, 'requests that it did not meet').toBe(0);
      expectStatus(release, 'promoted', 'completed', 0);
      expect(imageOfStable(shop)).toBe(GOOD);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    })(),
  );
});

const SILENCES: readonly (readonly [string, PrometheusFault['answer']])[] = [
  ['refuses connections', { kind: 'reset' }],
  ['is unavailable', { kind: 'status', code: 503 }],
  ['asks for patience', { kind: 'status', code: 429, retryAfterSeconds: 1 }],
  ['wants other credentials', { kind: 'status', code: 401 }],
  ['breaks off its answers', { kind: 'broken-json' }],
  ['finds nothing', { kind: 'result', data: { resultType: 'matrix', result: [] } }],
];

/** From its first question in that phase on. */
const silence = (shop: Shop, answer: PrometheusFault['answer'], phase: Phase): void => {
  const state = { isSilent: false };
  const matches = (): boolean => {
    state.isSilent ||= phaseOf(shop) === phase;
    return state.isSilent;
  };
  shop.prometheus.faults.push({ matches, answer });
};

const HELD = { metrics: ERRORS_METRIC, interval: '20s', 'no-data-timeout': '5s' };
const COMMITTED = { metrics: ERRORS_METRIC, 'no-data-timeout': '5s' };

describe.concurrent('a metrics store that from then on', () => {
  const cases = diagonal(SILENCES, ['progressing', 'committed'] as const, ([what, answer], phase) => ({
    what,
    answer,
    phase,
  }));

  test.each(cases.filter(({ phase }) => phase === 'progressing'))(
    '$what while a weight is held has the release rolled back, as nobody could judge it',
    ({ answer }) =>
      inShop({ rps: 50 }, async (shop) => {
        silence(shop, answer, 'progressing');
        const release = await shop.release(HELD);

        expectStatus(release, 'rolled-back', 'metric-no-data', 1);
        expect(imageOfStable(shop)).toBe(STABLE);
        expect(shop.traffic.report().lostBy).toEqual({});
        await expectClean(shop);
      })(),
  );

  test.each(cases.filter(({ phase }) => phase === 'committed'))(
    '$what past the point of no return does not hold users up for ever',
    ({ answer }) =>
      inShop({ rps: 50 }, async (shop) => {
        silence(shop, answer, 'committed');
        const release = await shop.release(COMMITTED);

        expectStatus(release, 'promoted', 'completed', 0);
        expect(imageOfStable(shop)).toBe(GOOD);
        expect(shop.traffic.report().lostBy).toEqual({});
        await expectClean(shop);
      })(),
  );
});
