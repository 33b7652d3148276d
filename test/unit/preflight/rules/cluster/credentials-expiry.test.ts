import { describe, expect, test } from 'vitest';
import { collectFindings } from '../../../../../src/base/findings/finding.ts';
import {
  checkCredentialExpiry,
  checkMetricsCredentialsExpiry,
} from '../../../../../src/preflight/rules/cluster/credentials-expiry.ts';
import { buildSplitRoutePlan } from '../../../core/rollout/reconciler/adapters.ts';
import { stringContainingInOrder } from '../../input.ts';

const NOW = Date.parse('2026-03-01T10:00:00Z');
const MINUTE = 60_000;
/**
 * The shortest rollout takes three steps of 30 s, 2 s to settle, 5 s at full load, two traffic returns of 5 s, and 2
 * min for pods to become ready.
 */
const SHORTEST_ROLLOUT_MS = 90_000 + 2_000 + 15_000 + 120_000;

const checkWithTimeLeft = (remainingMs: number) =>
  collectFindings((report) => checkCredentialExpiry(NOW + remainingMs, NOW, buildSplitRoutePlan(), report)).map(
    ({ rule, severity, message }) => [rule, severity, message],
  );

describe('expiry of the cluster credentials', () => {
  test('rejects credentials that expire before the shortest rollout ends, and shows both durations', () => {
    expect(checkWithTimeLeft(3 * MINUTE)).toEqual([
      ['kubeconfig-expiry', 'error', stringContainingInOrder('3m', '3m47s')],
    ]);
  });

  test('rejects credentials that have already expired', () => {
    expect(checkWithTimeLeft(-5 * MINUTE)).toEqual([['kubeconfig-expiry', 'error', stringContainingInOrder(' 0s')]]);
  });

  test('rejects credentials that expire 1 ms too early, and only warns at the exact limit', () => {
    expect(checkWithTimeLeft(SHORTEST_ROLLOUT_MS - 1).map(([, severity]) => severity)).toEqual(['error']);
    expect(checkWithTimeLeft(SHORTEST_ROLLOUT_MS).map(([, severity]) => severity)).toEqual(['warning']);
  });

  test('warns about credentials that outlast the shortest rollout but not its timeout', () => {
    expect(checkWithTimeLeft(31 * MINUTE)).toEqual([
      ['kubeconfig-expiry', 'warning', stringContainingInOrder('31m', '1h')],
    ]);
  });

  test('accepts credentials that outlast the timeout or have no known expiry', () => {
    expect(checkWithTimeLeft(60 * MINUTE)).toEqual([]);
    expect(collectFindings((report) => checkCredentialExpiry(null, NOW, buildSplitRoutePlan(), report))).toEqual([]);
  });

  test('suggests ways to get longer-lived credentials', () => {
    const [finding] = collectFindings((report) => checkCredentialExpiry(NOW, NOW, buildSplitRoutePlan(), report));

    expect(finding?.advice).toMatch(/--duration.*exec.*tokenFile/);
  });
});

test.each([
  [true, 'error'],
  [false, 'warning'],
])('reports metrics provider credentials that expire mid-rollout (expiry known: %s) as %s', (isKnown, severity) => {
  const expiry = {
    inputOrHost: 'prometheus-login',
    expiresAt: NOW + MINUTE,
    isKnown,
    origin: 'login',
    advice: '',
  } as const;
  const provider = { listCredentialExpiries: () => [expiry] };

  expect(
    collectFindings((report) =>
      checkMetricsCredentialsExpiry({ provider, now: NOW }, buildSplitRoutePlan(), false, report),
    ),
  ).toMatchObject([{ rule: 'provider-credentials-expiry', code: 'credentials-expire', severity }]);
});
