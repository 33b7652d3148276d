import { expect, test } from 'vitest';
import type { Recheck } from '../../../src/base/model/recheck.ts';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { renderRolloutView } from '../../../src/front-ends/cli/view.ts';
import { renderPullRequestComment } from '../../../src/report/comment.ts';
import { buildTestRollout, toEpochMs } from '../../fakes/rollout.ts';
import { rolloutAwaitingApproval, rolloutPausedAtWeight } from './open-rollouts.ts';

const NOW = toEpochMs('10:05:20');

const buildRecheck = (outcome: Recheck['outcome'], restored: string | null): Recheck => ({
  doubt: { signal: 'errors', countKind: 'failed', route: null, degradedLevel: 0.2, healthyLevel: 0 },
  rollbackReason: { code: 'metric-failed', text: 'errors: canary 20% (20/100)', metric: 'errors' },
  startedAt: toEpochMs('10:01:00'),
  outcome,
  restoredAt: restored === null ? null : toEpochMs(restored),
  baseline: null,
});

// The last step that passed ended at 10:04:13.
test.each([
  ['is running', buildRecheck(null, null), false],
  ['waits for its problem to return', buildRecheck('recovered', '10:03:00'), false],
  ['is followed by a step with new pods', buildRecheck('stopped', '10:04:14'), false],
  ['found another cause', buildRecheck('continued', '10:04:14'), true],
  ['had a problem that stayed away', buildRecheck('recovered', '10:02:00'), true],
])('a recheck that %s decides whether the canary is called healthy', (_name, recheck, isHealthy) => {
  for (const open of [buildTestRollout(), rolloutAwaitingApproval, rolloutPausedAtWeight]) {
    const rollout = updateRollout(open, { analysis: { rechecks: [recheck] } });
    const options = { now: NOW, journal: [], pods: [], showsPodLogs: false };

    expect(renderPullRequestComment({ kind: 'running', rollout }, options).includes('healthy')).toBe(isHealthy);
    expect(renderRolloutView(rollout, NOW, (_style, text) => text).includes('healthy')).toBe(isHealthy);
  }
});
