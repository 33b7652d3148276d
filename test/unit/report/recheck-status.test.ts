import { expect, test } from 'vitest';
import { toPlainText } from '../../../src/report/inline.ts';
import { describeRolloutPhase } from '../../../src/report/overview.ts';
import { formatRolloutTimeSpan } from '../../../src/report/waits.ts';
import { rolledBackRollout } from '../../fakes/report-fixtures.ts';

const ENTRY = {
  namespace: 'shop',
  deployment: 'checkout',
  lock: 'held',
  runUrl: null,
  note: null,
  failed: false,
} as const;

test.each([
  ['bake', 'progressing', true],
  ['recheck', 'rechecking', false],
  ['control', 'fresh pod', false],
  ['disruption', 'new canary pods', false],
] as const)(
  'in the stage %s, the status says "%s", and the time left is estimated: %s',
  (name, status, hasEstimate) => {
    const { stage, record } = rolledBackRollout;
    const rollout = {
      ...rolledBackRollout,
      phase: 'progressing',
      stage: { ...stage, name },
      record: { ...record, finishedAt: null },
    } as const;

    expect(toPlainText(describeRolloutPhase({ ...ENTRY, rollout }, record.startedAt))).toContain(status);
    expect(formatRolloutTimeSpan(rollout, record.startedAt).endsWith(' left')).toBe(hasEstimate);
  },
);
