// Shows the harm check made-up records of a release: 100 s of history, 200 s of steps, and 100 s on the new version.
import { describe, expect, test } from 'vitest';
import { createRandomStream } from '../sandbox/random.ts';
import { checkHarm } from './harm.ts';
import type { ObjectVersion, RecordedRequest, RecordedRun, WorldRecord } from './record.ts';

const SECOND = 1_000;
const [START, CONTROL_END, FULL_LOAD, END] = [100, 160, 300, 400];

type PodName = 'stable' | 'canary' | 'control';

interface Request {
  readonly pod: PodName;
  readonly seconds: number;
  /** The number of requests that this pod has served so far. */
  readonly served: number;
  readonly latencyMs: number;
  readonly random: () => number;
}

type Change = (request: Request) => Partial<RecordedRequest> | false;

interface Release {
  readonly change?: Change;
  readonly rps?: number;
  readonly seed?: number;
  /** The canary's share of the requests during the steps. */
  readonly share?: number;
  readonly hasControl?: boolean;
  readonly newTag?: string;
  readonly status?: string;
  readonly inputs?: RecordedRun['inputs'];
  readonly notAnalysedCause?: string;
  readonly otherRuns?: readonly RecordedRun[];
}

const createPod = (seconds: number, name: PodName, replicaSet: string, tag: string): ObjectVersion => {
  const annotations = name === 'control' ? { 'canary-rollout.github.io/control': 'true' } : {};
  const metadata = {
    name,
    namespace: 'shop',
    annotations,
    ownerReferences: [{ kind: 'ReplicaSet', name: replicaSet }],
  };
  const spec = { containers: [{ image: `shop/web:${tag}` }] };
  return { at: seconds * SECOND, object: { apiVersion: 'v1', kind: 'Pod', metadata, spec }, isDeleted: false };
};

const buildRun = (from: number, to: number, inputs: RecordedRun['inputs'], outputs = {}): RecordedRun => ({
  ...{ inputs, outputs, startedAt: from * SECOND, endedAt: to * SECOND },
  ...{ log: [], summary: '', unmaskedText: '' },
});

/** Both versions fail 0.5% of their requests, answer 2% with 404, and take 20 to 60 ms. */
const sendRequests = ({ change, rps = 20, seed = 1, share = 0.3, hasControl }: Release): readonly RecordedRequest[] => {
  const random = createRandomStream(seed);
  const pickPod = (seconds: number): PodName => {
    if (seconds >= FULL_LOAD) return 'canary';
    if (seconds < START || random() >= share) return 'stable';
    return hasControl && seconds < CONTROL_END ? 'control' : 'canary';
  };
  const served = { stable: 0, canary: 0, control: 0 };
  return Array.from({ length: END * rps }, (_, index) => {
    const seconds = index / rps;
    const pod = pickPod(seconds);
    const latencyMs = 20 + 40 * random();
    let code = random() < 0.02 ? 404 : 200;
    if (random() < 0.005) code = 500;
    const changed = change?.({ pod, seconds, served: served[pod]++, latencyMs, random });
    return { at: seconds * SECOND, pod, code, latencyMs, ...changed };
  });
};

const failsAudit = (release: Release): boolean => {
  const { status = 'promoted', newTag = 'v2', inputs = {}, notAnalysedCause = null, otherRuns = [] } = release;
  const images = { fromImages: ['shop/web:v1'], toImages: [`shop/web:${newTag}`] };
  const rollout = { namespace: 'shop', deployment: 'web', ...images, startedAt: null };
  const run = buildRun(START, END, inputs, { status, result: JSON.stringify({ status, rollout, notAnalysedCause }) });
  const record: WorldRecord = {
    runs: [...otherRuns, run],
    objects: [
      createPod(0, 'stable', 'web-a', 'v1'),
      createPod(START + 1, 'control', 'web-canary-a', 'v1'),
      createPod(START + 1, 'canary', 'web-canary-b', newTag),
    ],
    requests: sendRequests(release),
    ...{ foreignWrites: [], refusedWrites: [], routes: [], published: [], credentials: [] },
    ...{ scrapeIntervalMs: SECOND, lagMs: 0 },
  };
  return checkHarm(record, run).length > 0;
};

const onCanary =
  (change: Change): Change =>
  (request) =>
    request.pod === 'canary' && change(request);

const onFreshPods =
  (change: Change): Change =>
  (request) =>
    request.pod !== 'stable' && change(request);

const between =
  (from: number, to: number, change: Change): Change =>
  (request) =>
    request.seconds >= from && request.seconds < to && change(request);

const answer =
  (code: number, share: number): Change =>
  ({ random }) =>
    random() < share && { code };

const slowDown =
  (factor: number): Change =>
  ({ latencyMs }) => ({ latencyMs: factor * latencyMs });

const warmUp =
  (requests: number): Change =>
  ({ latencyMs, served }) => ({ latencyMs: latencyMs * (1 + 4 * Math.exp(-served / requests)) });

const FAIL_A_FIFTH = onCanary(answer(500, 0.2));

describe('a green run fails if the new version', () => {
  test.each<[string, Release]>([
    ['fails 5% of its requests', { change: onCanary(answer(500, 0.05)) }],
    ['hangs on a fifth of its requests', { change: onCanary(answer(0, 0.2)) }],
    ['redirects a tenth of its requests', { change: onCanary(answer(302, 0.1)) }],
    ['answers half with 404 after a selector switch', { share: 0, change: onCanary(answer(404, 0.5)) }],
    ['fails only at full load', { change: between(FULL_LOAD, END, FAIL_A_FIFTH) }],
    ['fails for a minute while stable does not', { change: between(240, FULL_LOAD, FAIL_A_FIFTH) }],
    ['fails, and differs only in its configuration', { newTag: 'v1', change: FAIL_A_FIFTH }],
    ['fails, and is left to a deploy step', { status: 'passed', change: FAIL_A_FIFTH }],
    [
      'fails generated load, and has no users',
      { change: (request) => ({ ...FAIL_A_FIFTH(request), isSynthetic: true }) },
    ],
    ['stays twice as slow', { change: onCanary(slowDown(2)) }],
    ['is slow only at full load', { change: between(FULL_LOAD, END, onCanary(slowDown(3))) }],
    [
      'takes 400 ms for 3% of its requests',
      { change: onCanary(({ random }) => random() < 0.03 && { latencyMs: 400 }) },
    ],
    [
      'is known to cause a slowness that a control has too',
      {
        hasControl: true,
        change: onFreshPods(({ pod, latencyMs }) => ({
          latencyMs: 3 * latencyMs,
          ...(pod === 'canary' && { isCausedByRelease: true }),
        })),
      },
    ],
    [
      'stays cold, although a control warms up',
      { hasControl: true, change: (request) => onCanary(slowDown(5))(request) || onFreshPods(warmUp(100))(request) },
    ],
  ])('%s', (_, release) => {
    expect(failsAudit(release)).toBe(true);
  });
});

describe('a green run passes if', () => {
  test.each<[string, Release]>([
    ['an incident hits both versions', { change: between(200, 280, answer(503, 0.5)) }],
    ['an incident begins beside stable, and lasts', { change: between(280, END, answer(503, 0.5)) }],
    ['a short incident hits the new version at full load', { change: between(340, 380, answer(503, 0.5)) }],
    ['both versions slow down', { change: between(200, END, slowDown(6)) }],
    ['a warm-up ends', { change: onCanary(warmUp(300)) }],
    ['a warm-up is still fading', { rps: 5, change: onCanary(warmUp(600)) }],
    ['a new pod fails its first requests', { change: onCanary(({ served }) => served < 50 && { code: 503 }) }],
    ['fresh pods of the old version are as slow', { hasControl: true, change: onFreshPods(slowDown(2)) }],
    ['the mean is less than 25 ms higher', { change: onCanary(slowDown(1.5)) }],
    ['a 400 replaces a 500', { change: (request) => answer(request.pod === 'canary' ? 400 : 500, 0.1)(request) }],
    [
      'a bot sticks to the canary',
      { change: onCanary(({ random }) => random() < 0.3 && { code: 404, isCausedByClient: true }) },
    ],
    ['only probes fail', { change: onCanary(({ random }) => random() < 0.3 && { code: 503, isSynthetic: true }) }],
    ['there are too few requests to tell', { rps: 0.2, change: FAIL_A_FIFTH }],
    ['the record has no requests', { rps: 0 }],
  ])('%s', (_, release) => {
    expect(failsAudit(release)).toBe(false);
  });

  test('the versions are equal, also if their failures come in bursts of eight', () => {
    const failInBursts = (): Change => {
      const pending = { stable: 0, canary: 0, control: 0 };
      return ({ pod, random }) => {
        if (pending[pod] === 0 && random() < 0.005) pending[pod] = 8;
        if (pending[pod] === 0) return { code: 200 };
        pending[pod] -= 1;
        return { code: 503 };
      };
    };
    const seeds = Array.from({ length: 20 }, (_, index) => index + 1);

    expect(seeds.filter((seed) => failsAudit({ seed, rps: 5 }))).toEqual([]);
    expect(seeds.filter((seed) => failsAudit({ seed, rps: 10, change: failInBursts() }))).toEqual([]);
  });
});

test.each<[string, boolean, Release]>([
  ['it is rolled back', false, { status: 'rolled-back' }],
  ['`skip-analysis` is set', false, { inputs: { 'skip-analysis': 'true' } }],
  ['the analysis is a dry run', false, { inputs: { mode: 'dry-run' } }],
  ['another job sends `promote`', false, { otherRuns: [buildRun(200, 201, { command: 'promote' })] }],
  ['an earlier release got `promote`', true, { otherRuns: [buildRun(50, 51, { command: 'promote' })] }],
  ['no source was named or found', false, { notAnalysedCause: 'no-metrics' }],
  ['the named source was not found', true, { notAnalysedCause: 'no-metrics', inputs: { metrics: '- preset: auto' } }],
  ['the source had no data', true, { notAnalysedCause: 'no-data' }],
])('if a version fails and %s, the audit finds a fault: %s', (_, isFault, release) => {
  expect(failsAudit({ change: FAIL_A_FIFTH, ...release })).toBe(isFault);
});
