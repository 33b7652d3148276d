import { expect, test } from 'vitest';
import {
  type LoadRequestResult,
  type LoadState,
  loadStateSchema,
  type PlannedRequest,
} from '../../../../../src/base/model/load.ts';
import type { VersionRole } from '../../../../../src/base/util/units.ts';
import { analyseLoadTestRound, INITIAL_LOAD_STATE } from '../../../../../src/core/analysis/questions/load.ts';
import { createRandomStream } from '../../../../sandbox/random.ts';

interface MockResponse {
  readonly status?: number;
  readonly bytes?: number;
  readonly ms?: number;
}

const REQUEST: PlannedRequest = {
  ...{ method: 'GET', path: '/a', port: '80', scheme: 'http', requestsPerSecond: 5 },
  ...{ expectedStatus: null, timeoutMs: 5_000, minResponseBytes: null, comparesLatency: true },
};
const ANALYSIS_SETTINGS = { rollbackOdds: 30, minFailures: 3, ignoreFirstMs: 0 };

/** Runs six minutes of generated load, and stops early if the analysis fails. */
const runLoad = (
  respond: (version: VersionRole, second: number) => MockResponse,
  change: Partial<PlannedRequest> = {},
): LoadState => {
  const request = { ...REQUEST, ...change };
  let state = INITIAL_LOAD_STATE;
  for (let second = 0; second < 360 && state.failure === null; second += 1) {
    const results = Array.from({ length: 2 * request.requestsPerSecond }, (_, slot): LoadRequestResult => {
      const version = slot % 2 === 0 ? 'canary' : 'stable';
      const { status = 200, bytes = 1_000, ms = 40 } = respond(version, second);
      const podAgeMs = version === 'canary' ? second * 1_000 : Number.POSITIVE_INFINITY;
      return {
        requestIndex: 0,
        version: version,
        latencyMs: ms,
        podAgeMs,
        response: { kind: 'response', status, bytes },
      };
    });
    const options = {
      load: { requests: [request], minRounds: 60 },
      analysis: ANALYSIS_SETTINGS,
      step: Math.floor(second / 60) - 1,
    };
    state = analyseLoadTestRound(state, { at: second * 1_000, results, problem: null }, options);
  }
  return state;
};

const respondByVersion =
  (canary: MockResponse, stable: MockResponse = {}) =>
  (version: VersionRole): MockResponse =>
    version === 'canary' ? canary : stable;

test.each<[string, MockResponse, MockResponse, Partial<PlannedRequest>, string | null]>([
  ['a 404', { status: 404 }, {}, {}, 'errors'],
  ['an expected 404', { status: 404 }, { status: 404 }, { expectedStatus: 404 }, null],
  ['a redirect instead of a page', { status: 302, bytes: 0 }, {}, {}, 'size'],
  ['an empty body instead of 2 bytes', { bytes: 0 }, { bytes: 2 }, {}, 'size'],
  ['a fifth of the body', { bytes: 200 }, {}, {}, 'size'],
  ['a third of the body', { bytes: 333 }, {}, {}, null],
  ['2 bytes instead of 15', { bytes: 2 }, { bytes: 15 }, {}, null],
  ['an empty body like stable', { bytes: 0 }, { bytes: 0 }, {}, null],
  ['an empty body with `min-size: 0`', { bytes: 0 }, {}, { minResponseBytes: 0 }, null],
  ['a body below `min-size`', { bytes: 800 }, {}, { minResponseBytes: 900 }, 'size'],
  ['25 ms instead of 5 ms', { ms: 25 }, { ms: 5 }, {}, null],
  ['50 ms instead of 5 ms', { ms: 50 }, { ms: 5 }, {}, 'latency'],
  ['1.25 s instead of 1 s', { ms: 1_250 }, { ms: 1_000 }, {}, null],
  ['1.5 s instead of 1 s', { ms: 1_500 }, { ms: 1_000 }, {}, 'latency'],
  ['120 ms instead of 40 ms', { ms: 120 }, {}, {}, 'latency'],
  ['300 ms instead of 40 ms', { ms: 300 }, {}, {}, 'latency'],
  ['300 ms with `latency: false`', { ms: 300 }, {}, { comparesLatency: false }, null],
  ['a canary that fixes a failing stable', {}, { status: 500 }, {}, null],
])('compares the versions’ responses to generated load, given %s', (_what, canary, stable, request, signal) => {
  const state = runLoad(respondByVersion(canary, stable), request);

  expect(state.failure?.signal ?? null).toBe(signal);
  expect(loadStateSchema.parse(JSON.parse(JSON.stringify(state)))).toEqual(state);
});

test('detects a canary that fails every load request within 6 rounds', () => {
  expect(runLoad(respondByVersion({ status: 500 })).analysedRounds).toBeLessThanOrEqual(6);
});

test('does not fail the canary for a cold start or a single two-second pause', () => {
  expect(runLoad((version, second) => (version === 'canary' && second < 30 ? { ms: 900 } : {})).failure).toBeNull();
  const isPaused = (version: VersionRole, second: number): boolean =>
    version === 'canary' && (second === 70 || second === 71);
  expect(
    runLoad((version, second) => (isPaused(version, second) ? { status: 503 } : {}), { requestsPerSecond: 25 }).failure,
  ).toBeNull();
});

test('does not analyse load rounds in which both versions fail every request', () => {
  expect(runLoad(() => ({ status: 502 }))).toMatchObject({ analysedRounds: 0, answeredAt: null, failure: null });
});

test('fails fewer than 1 in 30 A/A runs with errors, a long latency tail and bodies of any size', () => {
  const failed = Array.from({ length: 150 }, (_, seed) => {
    const random = createRandomStream(seed + 1);
    return runLoad(() => ({
      status: random() < 0.05 ? 500 : 200,
      ms: 20 / (1 - random()),
      bytes: Math.floor(10_000 * random() ** 3),
    }));
  }).filter(({ failure }) => failure !== null);

  expect(failed.length).toBeLessThan(5);
});
