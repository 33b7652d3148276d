import { describe, expect, test } from 'vitest';
import { sampleCombinations, sampleEverySecond } from '../../case-sampling.ts';
import type { AuditEntry } from '../../sandbox/cluster/requests.ts';
import type { ClusterFault } from '../../sandbox/cluster/server.ts';
import type { PrometheusFault } from '../../sandbox/prometheus/index.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectStatus, readSavedState, readShopStableImage } from '../harness/rollout-control.ts';
import type { Shop } from '../harness/shop.ts';
import { expectCleanedUp, GOOD_IMAGE, inShop, STABLE_IMAGE } from '../harness/shop.ts';

/** The phase `committed` means past the point of no return. */
const PHASES = ['preparing', 'progressing', 'promoting', 'committed'] as const;
type Phase = (typeof PHASES)[number];

const readRolloutPhase = (shop: Shop): string => {
  const state = readSavedState(shop);
  return typeof state?.promotion.committedAt === 'number' ? 'committed' : (state?.phase ?? '');
};

const buildStatusFault = (code: number, reason: string): ClusterFault['answer'] => ({
  kind: 'status',
  code,
  reason,
  message: 'by order of the test',
});

interface ApiFault {
  readonly description: string;
  readonly answer: ClusterFault['answer'];
  /** The number of consecutive requests that get this fault. */
  readonly times: number;
  readonly isWriteOnly?: boolean;
}

const API_FAULTS: readonly ApiFault[] = [
  { description: 'resets connections', answer: { kind: 'reset' }, times: 4 },
  { description: 'is unavailable', answer: buildStatusFault(503, 'ServiceUnavailable'), times: 4 },
  { description: 'throttles with 429', answer: buildStatusFault(429, 'TooManyRequests'), times: 3 },
  { description: 'drops its responses to writes', answer: { kind: 'lost-answer' }, times: 1, isWriteOnly: true },
  { description: 'reports conflicts', answer: buildStatusFault(409, 'Conflict'), times: 2, isWriteOnly: true },
  { description: 'does not respond', answer: { kind: 'silence' }, times: 1 },
];

const isObjectWrite = ({ verb, resource, dryRun }: AuditEntry): boolean =>
  ['create', 'patch', 'delete'].includes(verb) && !dryRun && !/^(configmaps|leases|events)$|reviews$/.test(resource);

describe.concurrent('a temporary API server fault', () => {
  const cases = sampleCombinations(API_FAULTS, PHASES, (apiFault, phase) => ({ ...apiFault, phase }));

  test.each(cases)('promotes although the API server $description while the release is $phase', (apiFault) =>
    inShop({ rps: 50 }, async (shop) => {
      const { answer, times, phase, isWriteOnly } = apiFault;
      const matches = (call: AuditEntry): boolean =>
        readRolloutPhase(shop) === phase && (isWriteOnly !== true || isObjectWrite(call));
      const fault: ClusterFault = { matches, answer, times };
      shop.cluster.faults.push(fault);
      const release = await shop.release();

      expect(fault.times, 'injected faults that hit no request').toBe(0);
      expectStatus(release, 'promoted', 'completed', 0);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    })(),
  );
});

const PROVIDER_OUTAGES: readonly (readonly [string, PrometheusFault['answer']])[] = [
  ['refuses connections', { kind: 'reset' }],
  ['is unavailable', { kind: 'status', code: 503 }],
  ['throttles with 429', { kind: 'status', code: 429, retryAfterSeconds: 1 }],
  ['rejects the credentials', { kind: 'status', code: 401 }],
  ['returns truncated JSON', { kind: 'broken-json' }],
  ['returns no series', { kind: 'result', data: { resultType: 'matrix', result: [] } }],
];

/** Makes Prometheus fail every query, starting with the first one in this phase. */
const startProviderOutage = (shop: Shop, answer: PrometheusFault['answer'], phase: Phase): void => {
  const state = { isSilent: false };
  const matches = (): boolean => {
    state.isSilent ||= readRolloutPhase(shop) === phase;
    return state.isSilent;
  };
  shop.prometheus.faults.push({ matches, answer });
};

const LONG_STEP_INPUTS = { metrics: ERRORS_METRIC, interval: '20s', 'no-data-timeout': '5s' };
const SHORT_STEP_INPUTS = { metrics: ERRORS_METRIC, 'no-data-timeout': '5s' };

describe.concurrent('a lasting metrics provider outage', () => {
  test.each(sampleEverySecond(PROVIDER_OUTAGES))(
    'rolls back for lack of data if the metrics provider %s during a step',
    (_description, answer) =>
      inShop({ rps: 50 }, async (shop) => {
        startProviderOutage(shop, answer, 'progressing');
        const release = await shop.release(LONG_STEP_INPUTS);

        expectStatus(release, 'rolled-back', 'metric-no-data', 1);
        expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
        expect(shop.traffic.report().lostBy).toEqual({});
        await expectCleanedUp(shop);
      })(),
  );

  test(
    'finishes the promotion if the metrics provider is unavailable past the point of no return',
    inShop({ rps: 50 }, async (shop) => {
      startProviderOutage(shop, { kind: 'status', code: 503 }, 'committed');
      const release = await shop.release(SHORT_STEP_INPUTS);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );
});
