import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../src/model/rollout.ts';
import { renderHaltedRolloutAdvice } from '../../../src/report/halted.ts';
import { createInitialRollout } from '../../../src/rollout/machine/start.ts';
import { aPlan } from '../rollout/plan.ts';
import { target } from '../routers/ksvc.ts';

const halted = (changes: Partial<Rollout>): string =>
  renderHaltedRolloutAdvice({ ...createInitialRollout(aPlan({ target }), 0), phase: 'halted', ...changes }).join('\n');

describe('a release to Knative that halted', () => {
  test('on its way back names the revision that serves, and warns of the latest one', () => {
    const text = halted({ reopensAs: 'rolling-back' });

    expect(text).toContain('`checkout-00007` is safe to use');
    expect(text).toContain('do not route traffic to the latest revision');
    expect(text).toContain('kubectl -n shop get services.serving.knative.dev checkout -o yaml');
    expect(text).not.toMatch(/Deployment|kubectl.*deployment/);
  });

  test('past the point of no return says that the new one serves everybody', () => {
    const text = halted({ reopensAs: 'promoting', committedAt: 1 });

    expect(text).toContain('`checkout-00008` serves all traffic, pinned by name');
    expect(text).toContain('`command: promote`');
  });
});
