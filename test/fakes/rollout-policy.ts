import type { RolloutPolicy } from '../../src/base/model/spec.ts';

/** A rollout policy without approvers and without an `until` gate. */
export const UNGATED_ROLLOUT_POLICY: RolloutPolicy = {
  until: null,
  holdMs: 3_600_000,
  onCancel: 'rollback',
  approval: { approvers: [], selfApproval: true, timeoutMs: 3_600_000 },
};
