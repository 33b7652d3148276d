// Tests that each check of the audit catches a defect that is planted in a copy of the action.
import { dirname, join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { runAction } from '../../../src/front-ends/action/program.ts';
import { startActionProcess } from '../../../src/front-ends/action/start.ts';
import { BAD_IMAGE, openShop, type StepInputs } from '../../acceptance/harness/shop.ts';
import type { AuditCheck } from '../../audit/index.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { startVirtualTime } from '../../sandbox/virtual/index.ts';
import type { Defect } from '../defects.ts';
import { plantDefect } from '../plant.ts';

const BAD_RELEASE = { image: BAD_IMAGE, metrics: ERRORS_METRIC, interval: '10s' } as const;

const ERRORS_PER_SECOND_METRIC = `- name: errors per second
  query: sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) or vector(0)
  max: 1`;

interface AuditedDefect extends Defect {
  readonly check: AuditCheck;
  /** Set if the defect promotes the bad version, which fails the audit of harm too. */
  readonly promotesHarm?: true;
  readonly inputs: StepInputs;
}

const CASES: readonly AuditedDefect[] = [
  {
    check: 'version and weight',
    name: 'the log gives twice the weight',
    file: 'src/base/model/stages.ts',
    find: 'desiredTraffic.canary)} (',
    put: '2 * desiredTraffic.canary)} (',
    inputs: { weights: '20' },
  },
  {
    check: 'counts',
    name: "the impact has stable's failures",
    file: 'src/report/harm.ts',
    find: 'return total.canary.failures;',
    put: 'return total.stable.failures;',
    inputs: { ...BAD_RELEASE, mode: 'dry-run' },
  },
  {
    check: 'thresholds',
    promotesHarm: true,
    name: '`max` is read a thousand times too high',
    file: 'src/config/metrics/thresholds.ts',
    find: "readNumber('max')",
    put: "1000 * Number(readNumber('max'))",
    // The app's errors would stop the release if they were added as a source.
    inputs: { ...BAD_RELEASE, metrics: `${ERRORS_PER_SECOND_METRIC.trim()}\n- { preset: http, dry-run: true }` },
  },
  {
    check: 'leftovers',
    name: 'the canary Service is not deleted',
    file: 'src/core/rollout/machine/phases/cleaning.ts',
    find: 'plan.target.canaryService !== null',
    put: 'plan.target.canaryService === null',
    inputs: BAD_RELEASE,
  },
  {
    check: 'secrets',
    name: 'a password in a URL is not masked',
    file: 'src/config/secrets/masker.ts',
    find: 'hideCredentialsInMessage(secrets.hide(text), publicNames)',
    put: 'secrets.hide(text)',
    inputs: { image: 'registry.example/checkout:1.5.0-missing', 'ready-timeout': '5s' },
  },
];

const listFailedChecks = async (inputs: StepInputs): Promise<readonly AuditCheck[]> => {
  const shop = await openShop({ rps: 50 });
  await shop.release(inputs);
  return [...new Set((await shop.close()).map(({ check }) => check))];
};

afterEach(async () => {
  await startVirtualTime(() => runAction(startActionProcess()));
});

test.each(CASES)(
  'the audit of $check catches this defect: $name',
  async ({ check, promotesHarm, inputs, ...defect }) => {
    expect(await listFailedChecks(inputs)).toEqual([]);

    const { source, uproot } = plantDefect(defect);
    try {
      const program = (await import(source)) as { readonly runAction: typeof runAction };
      const start = (await import(join(dirname(source), 'start.ts'))) as {
        readonly startActionProcess: typeof startActionProcess;
      };
      await startVirtualTime(() => program.runAction(start.startActionProcess()));

      expect(await listFailedChecks(inputs)).toEqual(promotesHarm ? [check, 'harm'] : [check]);
    } finally {
      uproot();
    }
  },
);
