import { describe, expect, test } from 'vitest';
import { downgradeAllowedErrors } from '../../../../src/findings/allow.ts';
import { roundingCheck } from '../../../../src/rules/routes/rounding.ts';
import { lineOf } from '../../../conformance/router-fixture.ts';
import { PODS } from '../../rollout/plan.ts';
import { situation } from '../owned.ts';

const step = (weight: number) => ({ weight, intervalMs: 1_000, approval: false });
const found = (weight: number, plan = {}) =>
  roundingCheck.find(situation({ spec: { steps: [step(weight), step(5_000)] }, plan: { abilities: PODS, ...plan } }), {
    objects: new Map(),
    lists: new Map(),
  });

describe('a first weight that few pods cannot express', () => {
  test('is refused with the count that it needs, and allowed by its name', () => {
    const findings = found(500);

    expect(findings).toMatchObject([{ severity: 'error', code: 'route-unsupported', allow: 'rounding' }]);
    expect(lineOf(findings[0])).toMatch(/replicas-rounding .*9/);
    expect(downgradeAllowedErrors(findings, ['Rounding'])).toMatchObject([
      { severity: 'warning', rule: 'replicas-rounding', message: expect.stringMatching(/25%/) },
    ]);
  });

  test('is fine from half of what one pod gets', () => {
    expect(found(1_250)).toEqual([]);
    expect(found(1_249)).toHaveLength(1);
    expect(found(500, { stableReplicas: 9 })).toEqual([]);
  });

  test('is no matter where requests are split', () => {
    expect(found(500, { abilities: situation().plan?.abilities })).toEqual([]);
  });
});
