import { describe, expect, test } from 'vitest';
import type { RolloutChanges } from '../../../src/base/model/update-rollout.ts';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { createInitialRollout } from '../../../src/core/rollout/machine/start.ts';
import { renderHaltedRolloutAdvice } from '../../../src/report/halted.ts';
import { knativeTarget } from '../adapters/routers/knative-services.ts';
import { buildThreeStepPlan } from '../core/rollout/plan.ts';

const renderHaltedAdvice = (changes: RolloutChanges): string =>
  renderHaltedRolloutAdvice(
    updateRollout(createInitialRollout(buildThreeStepPlan({ target: knativeTarget }), 0), { phase: 'halted' }, changes),
    undefined,
  ).join('\n');

describe('the report of a halted Knative rollout', () => {
  test('after a halted rollback, names the safe revision and warns against routing to the latest one', () => {
    const text = renderHaltedAdvice({ control: { phaseOnReopen: 'rolling-back' } });

    expect(text).toContain('`checkout-00007` is safe to use');
    expect(text).toContain('do not route traffic to the latest revision');
    expect(text).toContain('kubectl -n shop get services.serving.knative.dev checkout -o yaml');
    expect(text).not.toMatch(/Deployment|kubectl.*deployment/);
  });

  test('after the point of no return, reports that the new revision serves all traffic', () => {
    const text = renderHaltedAdvice({ control: { phaseOnReopen: 'promoting' }, promotion: { committedAt: 1 } });

    expect(text).toContain('`checkout-00008` serves all traffic, pinned by name');
    expect(text).toContain('`command: promote`');
  });
});
