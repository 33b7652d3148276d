// Tests re-runs and late pushes around a release that needs no canary, and that therefore has no saved state.
import { describe, expect, test } from 'vitest';
import { sampleCombinations } from '../case-sampling.ts';
import type { AuditEntry } from '../sandbox/cluster/requests.ts';
import { buildDeploymentManifest, buildRoutedService } from '../sandbox/manifests.ts';
import { expectFinding } from './findings.ts';
import { buildNumberedRun } from './lifecycle.ts';
import { expectStatus } from './rollout-control.ts';
import { inTeam, TEAM_TOOLS, type Team } from './team.ts';

const SERVICE_LISTS = ['web, api', 'web'];
const RERUN = { attempt: 2 };

const buildApp = (workerTag: string) => [
  ...buildRoutedService('web', '1'),
  ...buildRoutedService('api', '1'),
  buildDeploymentManifest('worker', workerTag),
];

const buildRollbackInputs = ({ helm }: Team) => ({ command: 'rollback', ...(helm && { helm: 'upgrade shop' }) });

/** Kills the runner just before this write. Returns false if the rollback ended first. */
const killRollbackAtWrite = async (team: Team, writeNumber: number): Promise<boolean> => {
  const die = new AbortController();
  let writeCount = 0;
  const matches = ({ verb, resource, dryRun }: AuditEntry): boolean => {
    const isWrite = ['create', 'update', 'patch', 'delete'].includes(verb) && !/leases|reviews/.test(resource);
    if (!isWrite || dryRun || ++writeCount !== writeNumber) return false;
    die.abort();
    return true;
  };
  team.cluster.faults.push({ matches, answer: { kind: 'silence' } });
  const run = await team.release(buildRollbackInputs(team), { ...buildNumberedRun(42), die: die.signal });
  team.cluster.faults.pop();
  return run.signal === 'SIGKILL';
};

describe.each(sampleCombinations(TEAM_TOOLS, SERVICE_LISTS, (tool, deployment) => ({ tool, deployment })))(
  'with `$tool` and the Deployments $deployment',
  ({ tool, deployment }) => {
    const options = { tool, inputs: { deployment }, installed: buildApp('1') };

    test('a re-run ends with the earlier version, at whichever write the rollback was killed', async () => {
      const statuses = new Set<string | undefined>();
      for (let writeNumber = 1, wasKilled = true; wasKilled; writeNumber += 1)
        await inTeam(options, async (team) => {
          await team.deploy(buildApp('2'));
          wasKilled = await killRollbackAtWrite(team, writeNumber);

          const rerun = await team.release(buildRollbackInputs(team), buildNumberedRun(42, RERUN));

          expect([rerun.code, ...team.readTags('worker')], `write ${writeNumber}\n${rerun.stdout}`).toEqual([0, '1']);
          statuses.add(rerun.outputs['status']);

          await team.release(buildRollbackInputs(team), buildNumberedRun(43));
          expect(team.readTags('worker'), `a second rollback, after write ${writeNumber}`).toEqual(['2']);
        });
      expect(statuses).toEqual(new Set(['promoted', 'unchanged']));
    });

    test('an older push is rejected, and its re-run is released with a warning', () =>
      inTeam(options, async (team) => {
        await team.deploy(buildApp('3'), {}, buildNumberedRun(43));

        expectStatus(await team.deploy(buildApp('2'), {}, buildNumberedRun(42)), 'rejected', 'superseded', 1);
        expect(team.readTags('worker')).toEqual(['3']);

        const rerun = await team.deploy(buildApp('2'), {}, buildNumberedRun(42, RERUN));
        expectFinding(rerun, 'run-order', 'warning');
        expect(team.readTags('worker')).toEqual(['2']);
      }));
  },
);

test('the history tells a rollback from a release', () =>
  inTeam({ tool: 'apply', inputs: { deployment: 'web' }, installed: buildApp('1') }, async (team) => {
    await team.deploy(buildApp('2'));
    await team.release({ command: 'rollback' });

    const records = Object.values(team.object('ConfigMap', 'canary-history-web')['data'] as Record<string, string>);
    expect(records.flatMap((text) => JSON.parse(text)).map(({ isRollback }) => isRollback)).toEqual([false, true]);
  }));
