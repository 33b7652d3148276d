import { expect, test } from 'vitest';
import { applyLoadRound, INITIAL_LOAD_STATE } from '../../../src/analysis/load.ts';
import { type LoadResult, type LoadState, loadStateSchema, type PlannedRequest } from '../../../src/model/load.ts';
import type { VersionRole } from '../../../src/util/units.ts';
import { randomStream } from '../../sandbox/random.ts';

interface Reply {
  readonly status?: number;
  readonly bytes?: number;
  readonly ms?: number;
}

const REQUEST: PlannedRequest = {
  ...{ method: 'GET', path: '/a', port: '80', scheme: 'http', rate: 5 },
  ...{ status: null, withinMs: 5_000, minSize: null, comparesLatency: true },
};
const JUDGEMENT = { rollbackOdds: 30, minFailures: 3, ignoreFirstMs: 0 };

/** Six minutes of load, or until it fails. */
const play = (reply: (arm: VersionRole, second: number) => Reply, change: Partial<PlannedRequest> = {}): LoadState => {
  const request = { ...REQUEST, ...change };
  let state = INITIAL_LOAD_STATE;
  for (let second = 0; second < 360 && state.failure === null; second += 1) {
    const results = Array.from({ length: 2 * request.rate }, (_, slot): LoadResult => {
      const arm = slot % 2 === 0 ? 'canary' : 'stable';
      const { status = 200, bytes = 1_000, ms = 40 } = reply(arm, second);
      const podAgeMs = arm === 'canary' ? second * 1_000 : Number.POSITIVE_INFINITY;
      return { request: 0, arm, ms, podAgeMs, response: { kind: 'response', status, bytes } };
    });
    const scope = {
      load: { requests: [request], rounds: 60 },
      judgement: JUDGEMENT,
      step: Math.floor(second / 60) - 1,
    };
    state = applyLoadRound(state, { at: second * 1_000, results, trouble: null }, scope);
  }
  return state;
};

const versions =
  (canary: Reply, stable: Reply = {}) =>
  (arm: VersionRole): Reply =>
    arm === 'canary' ? canary : stable;

test.each<[string, Reply, Reply, Partial<PlannedRequest>, string | null]>([
  ['a 404', { status: 404 }, {}, {}, 'errors'],
  ['an expected 404', { status: 404 }, { status: 404 }, { status: 404 }, null],
  ['a redirect instead of a page', { status: 302, bytes: 0 }, {}, {}, 'size'],
  ['an empty body instead of 2 bytes', { bytes: 0 }, { bytes: 2 }, {}, 'size'],
  ['a fifth of the body', { bytes: 200 }, {}, {}, 'size'],
  ['a third of the body', { bytes: 333 }, {}, {}, null],
  ['2 bytes instead of 15', { bytes: 2 }, { bytes: 15 }, {}, null],
  ['an empty body like stable', { bytes: 0 }, { bytes: 0 }, {}, null],
  ['an empty body with `min-size: 0`', { bytes: 0 }, {}, { minSize: 0 }, null],
  ['a body below `min-size`', { bytes: 800 }, {}, { minSize: 900 }, 'size'],
  ['ten times 5 ms', { ms: 50 }, { ms: 5 }, {}, null],
  ['half a second more than 1 s', { ms: 1_500 }, { ms: 1_000 }, {}, null],
  ['300 ms instead of 40', { ms: 300 }, {}, {}, 'latency'],
  ['300 ms with `latency: false`', { ms: 300 }, {}, { comparesLatency: false }, null],
  ['a fix of a stable that fails', {}, { status: 500 }, {}, null],
])('%s', (_what, canary, stable, request, signal) => {
  const state = play(versions(canary, stable), request);

  expect(state.failure?.signal ?? null).toBe(signal);
  expect(loadStateSchema.parse(JSON.parse(JSON.stringify(state)))).toEqual(state);
});

test('a canary that fails everything is caught within 6 rounds', () => {
  expect(play(versions({ status: 500 })).rounds).toBeLessThanOrEqual(6);
});

test('a cold start and one pause of two seconds are no failure', () => {
  expect(play((arm, second) => (arm === 'canary' && second < 30 ? { ms: 900 } : {})).failure).toBeNull();
  const isPaused = (arm: VersionRole, second: number): boolean => arm === 'canary' && (second === 70 || second === 71);
  expect(play((arm, second) => (isPaused(arm, second) ? { status: 503 } : {}), { rate: 25 }).failure).toBeNull();
});

test('rounds in which both versions fail everything are not analysed', () => {
  expect(play(() => ({ status: 502 }))).toMatchObject({ rounds: 0, answeredAt: null, failure: null });
});

test('fewer than 1 in 30 equal versions fail, with errors, a long latency tail and bodies of any size', () => {
  const failed = Array.from({ length: 150 }, (_, seed) => {
    const random = randomStream(seed + 1);
    return play(() => ({
      status: random() < 0.05 ? 500 : 200,
      ms: 20 / (1 - random()),
      bytes: Math.floor(10_000 * random() ** 3),
    }));
  }).filter(({ failure }) => failure !== null);

  expect(failed.length).toBeLessThan(5);
});
