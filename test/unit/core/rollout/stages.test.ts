import { describe, expect, test } from 'vitest';
import { getStageProperties, hasStageFlag, STAGE_NAMES, type StageName } from '../../../../src/base/model/stages.ts';
import { cleanupStages } from '../../../../src/core/rollout/machine/phases/cleaning.ts';
import { failoverStages } from '../../../../src/core/rollout/machine/phases/failover.ts';
import { fallbackToCanaryStages } from '../../../../src/core/rollout/machine/phases/promoting.ts';
import { helmHandoverStages } from '../../../../src/core/rollout/machine/phases/whole-release.ts';

const listStagesWithFlag = (flag: Parameters<typeof hasStageFlag>[1]): readonly StageName[] =>
  STAGE_NAMES.filter((name) => hasStageFlag({ name }, flag));

describe('stage flags', () => {
  test.each([
    ['isCleanup', [{ name: 'drain' }, ...cleanupStages, { name: 'verify-stable' }]],
    ['isHelmHandover', helmHandoverStages],
    ['isFailover', failoverStages],
    ['isFallbackToCanary', fallbackToCanaryStages],
  ] as const)('`%s` is set on exactly the stages that the phases define for that purpose', (flag, stages) => {
    expect(listStagesWithFlag(flag)).toEqual(stages.map(({ name }) => name));
  });

  test('a stage that measures `query` metrics also analyses them', () => {
    for (const name of listStagesWithFlag('hasConstantWeight'))
      expect(getStageProperties({ name }).metricsMode, name).toBe('analysed');
  });

  test('a rollout never reaches a failover or a fallback stage in sequence', () => {
    const emergencyStages = [...listStagesWithFlag('isFailover'), ...listStagesWithFlag('isFallbackToCanary')];

    expect(listStagesWithFlag('isOutOfSequence')).toEqual(expect.arrayContaining(emergencyStages));
  });
});
