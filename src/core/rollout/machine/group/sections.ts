// Divides a rollout into numbered sections. A member of a group enters a section only when all members are ready for
// it.

import type { Rollout } from '../../../../base/model/rollout.ts';
import { getStageProperties } from '../../../../base/model/stages.ts';
import { ALL_TRAFFIC } from '../../../../base/util/units.ts';
import { getCurrentPlannedStep } from '../phases/progressing.ts';

const FIRST_STEP = 2;
const AFTER_STEPS = FIRST_STEP + ALL_TRAFFIC + 1;

export const SECTIONS = {
  migrations: 0,
  canaryStart: 1,
  steps: FIRST_STEP,
  /** A member that wants to pause lets the others reach their own `until` gate, but never the promotion. */
  pause: AFTER_STEPS,
  fullLoad: AFTER_STEPS + 1,
  commit: AFTER_STEPS + 2,
  stableUpdate: AFTER_STEPS + 3,
  trafficReturn: AFTER_STEPS + 4,
  helmHandover: AFTER_STEPS + 5,
  helmUpgrade: AFTER_STEPS + 6,
  /** From this section on, the promotion cannot be undone. */
  canaryRemoval: AFTER_STEPS + 7,
  /** The lead applies the routes and deletes the copies of the config, so all canaries must be gone. */
  finish: AFTER_STEPS + 8,
  /**
   * The lead's last tasks may write any member's stable. A member gives back its fields and reads its stable back only
   * after they have ended.
   */
  end: AFTER_STEPS + 9,
} as const;

/** Steps are numbered by weight, because members can have different steps. An approval follows its step. */
const getStepSection = (rollout: Rollout): number => {
  const { configuredWeight, mirror } = getCurrentPlannedStep(rollout);
  const section = FIRST_STEP + (mirror === undefined ? configuredWeight : 0);
  return rollout.control.approval?.step === rollout.step ? section + 0.5 : section;
};

/** Returns the section that a member is in, or in which it has halted or paused. */
export const getSection = (rollout: Rollout): number => {
  const { section } = getStageProperties(rollout.stage);
  const phase = rollout.control.phaseOnReopen ?? rollout.phase;
  if (phase === 'progressing') return getStepSection(rollout);
  if (phase === 'preparing' || phase === 'promoting') return SECTIONS[section];
  return Math.max(SECTIONS[section], SECTIONS.canaryRemoval);
};
