// Runs the README's quick start on a healthy application, with the Role from docs/account.yaml.
import { expect, test } from 'vitest';
import { type AppReleaseResult, runWithRealisticApp } from '../../sandbox/app/release.ts';
import type { Exporter, Scenario } from '../../sandbox/app/scenario.ts';
import type { ResultOutput } from '../harness/shop.ts';

const buildHealthyScenario = (exporter: Exporter): Scenario => ({ name: 'quick start', expect: 'promoted', exporter });

/** The sandbox turns comments and commit statuses off, but the quick start leaves them at their defaults. */
const DEFAULT_REPORTING_INPUTS = { comment: '', 'commit-status': '' };

const parseResultOutput = ({ run }: AppReleaseResult): ResultOutput => JSON.parse(run.outputs['result'] ?? 'null');

const expectNoWarning = (outcome: AppReleaseResult, status: string): void => {
  const { warnings, findings } = parseResultOutput(outcome);
  expect(outcome.run.outputs['status']).toBe(status);
  expect(warnings).toEqual([]);
  expect(findings.filter(({ severity }) => severity !== 'note')).toEqual([]);
  expect(outcome.run.annotations.filter(({ level }) => level !== 'notice')).toEqual([]);
  expect(outcome.run.summary).not.toContain('⚠️');
};

test.each<Exporter>(['pods', 'express', 'traefik', 'istio'])(
  "the quick start's plan has notes but no warning: %s",
  (exporter) =>
    runWithRealisticApp(buildHealthyScenario(exporter), 1, async (app) => {
      const plan = await app.release({ ...DEFAULT_REPORTING_INPUTS, command: 'plan' });

      expectNoWarning(plan, 'planned');
      expect(parseResultOutput(plan).findings.map(({ rule }) => rule)).toEqual(
        expect.arrayContaining(['node-capacity-unchecked', 'rbac-unreadable', 'preset-auto-selected']),
      );
    }),
);

test("the quick start's release is promoted without a warning", () =>
  runWithRealisticApp(buildHealthyScenario('pods'), 1, async (app) =>
    expectNoWarning(await app.release(DEFAULT_REPORTING_INPUTS), 'promoted'),
  ));
