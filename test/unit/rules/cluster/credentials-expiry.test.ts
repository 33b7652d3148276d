import { describe, expect, test } from 'vitest';
import {
  checkClusterCredentialsExpiry,
  checkMetricsCredentialsExpiry,
} from '../../../../src/rules/cluster/credentials-expiry.ts';
import { naming } from '../../preflight/input.ts';
import { aPlan } from '../../rollout/reconciler/adapters.ts';

const NOW = Date.parse('2026-03-01T10:00:00Z');
const MINUTE = 60_000;
/** Three steps of 30 s, 2 s to settle, two returns of 5 s, and 2 min in which pods may become ready. */
const NEEDED = 90_000 + 2_000 + 10_000 + 120_000;

const found = (left: number) =>
  checkClusterCredentialsExpiry(NOW + left, NOW, aPlan()).map(({ rule, severity, message }) => [
    rule,
    severity,
    message,
  ]);

describe('credentials', () => {
  test('that end before the shortest rollout does are refused, with both times', () => {
    expect(found(3 * MINUTE)).toEqual([['kubeconfig-expiry', 'error', naming('3m', '3m42s')]]);
  });

  test('that have ended already are refused', () => {
    expect(found(-5 * MINUTE)).toEqual([['kubeconfig-expiry', 'error', naming(' 0s')]]);
  });

  test('are refused by the last millisecond, and not after it', () => {
    expect(found(NEEDED - 1).map(([, severity]) => severity)).toEqual(['error']);
    expect(found(NEEDED).map(([, severity]) => severity)).toEqual(['warning']);
  });

  test('that end after the shortest rollout but before its timeout are a warning', () => {
    expect(found(31 * MINUTE)).toEqual([['kubeconfig-expiry', 'warning', naming('31m', '1h')]]);
  });

  test('that outlive the timeout, or do not tell when they end, are fine', () => {
    expect(found(60 * MINUTE)).toEqual([]);
    expect(checkClusterCredentialsExpiry(null, NOW, aPlan())).toEqual([]);
  });

  test('come with the ways to longer ones', () => {
    const [finding] = checkClusterCredentialsExpiry(NOW, NOW, aPlan());

    expect(finding?.advice).toMatch(/--duration.*exec.*tokenFile/);
  });
});

test.each([
  [true, 'error'],
  [false, 'warning'],
])('a login that ends before the rollout, with its end known: %s, is reported as %s', (isKnown, severity) => {
  const end = { where: 'prometheus-login', at: NOW + MINUTE, isKnown, from: 'login', advice: '' } as const;
  const source = { credentialEnds: () => [end] };

  expect(checkMetricsCredentialsExpiry({ source, now: NOW }, aPlan(), false)).toMatchObject([
    { rule: 'provider-credentials-expiry', code: 'credentials-expire', severity },
  ]);
});
