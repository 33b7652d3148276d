import { describe, expect, test } from 'vitest';
import { downgradeAllowedErrors } from '../../../../../src/base/findings/allow.ts';
import { ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { roundingCheck } from '../../../../../src/preflight/rules/routes/rounding.ts';
import { formatRouteFindingLine } from '../../../../conformance/router-fixture.ts';
import { POD_SPLIT_CAPABILITIES } from '../../../core/rollout/plan.ts';
import { buildGitopsContext } from '../gitops-objects.ts';

const buildStep = (weight: number) => ({ weight, intervalMs: 1_000, needsApproval: false });
const checkFirstWeight = (weight: number, plan = {}) =>
  roundingCheck.findProblems(
    buildGitopsContext({
      spec: { steps: [buildStep(weight), buildStep(5_000)] },
      plan: { capabilities: POD_SPLIT_CAPABILITIES, ...plan },
    }),
    new ObjectCache({
      objects: new Map(),
      lists: new Map(),
    }),
  );

describe('a first weight that is too small for the number of pods', () => {
  test('rejects a first weight that is too small, names the pods needed, and offers `allow: rounding`', () => {
    const findings = checkFirstWeight(500);

    expect(findings).toMatchObject([{ severity: 'error', code: 'route-unsupported', allow: 'rounding' }]);
    expect(formatRouteFindingLine(findings[0])).toMatch(/replicas-rounding .*9/);
    expect(downgradeAllowedErrors(findings, ['Rounding'])).toMatchObject([
      { severity: 'warning', rule: 'replicas-rounding', message: expect.stringMatching(/25%/) },
    ]);
  });

  test("accepts a first weight of at least half of one canary pod's share", () => {
    expect(checkFirstWeight(1_250)).toEqual([]);
    expect(checkFirstWeight(1_249)).toHaveLength(1);
    expect(checkFirstWeight(500, { stableReplicas: 9 })).toEqual([]);
  });

  test('does not check pod rounding if the router splits requests', () => {
    expect(checkFirstWeight(500, { capabilities: buildGitopsContext().plan?.capabilities })).toEqual([]);
  });
});
