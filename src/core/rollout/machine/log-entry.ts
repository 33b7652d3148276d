// Creates the entries of the rollout's log.

import type { JournalEntry } from '../../../base/model/journal.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { formatWeight } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';

const getLogGroupTitle = (rollout: Rollout): string => {
  switch (rollout.phase) {
    case 'preparing':
      return 'Prepare';
    case 'progressing': {
      const step = rollout.plan.steps[rollout.step];
      return `Step ${rollout.step + 1}/${rollout.plan.steps.length}: ${formatWeight(step?.weight ?? 0)}`;
    }
    case 'promoting':
    case 'promoted':
      return 'Promote';
    case 'passing':
    case 'passed':
      return 'Remove the canary';
    case 'rolling-back':
    case 'rolled-back':
      return 'Roll back';
    case 'halted':
    case 'left':
      return 'Result';
  }
};

export const createLogEntry = (
  rollout: Rollout,
  at: Ms,
  text: string,
  level: JournalEntry['level'] = 'info',
): JournalEntry => ({ at, group: getLogGroupTitle(rollout), level, text });

export const joinSentences = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join('. ');
