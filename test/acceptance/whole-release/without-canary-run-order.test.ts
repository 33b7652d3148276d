// Tests re-runs and late pushes around a release that needs no canary, and that therefore has no saved state.
import { describe, expect, test } from 'vitest';
import { chooseCaseCount, sampleCombinations } from '../../case-sampling.ts';
import type { AuditEntry } from '../../sandbox/cluster/requests.ts';
import { buildDeploymentManifest, buildRoutedService } from '../../sandbox/manifests.ts';
import { expectFinding } from '../harness/findings.ts';
import { buildNumberedRun } from '../harness/lifecycle.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { inTeam, listObjectNames, TEAM_TOOLS, type Team } from '../harness/team.ts';

const SERVICE_LISTS = ['web, api', 'web'];
/** The runner is killed at every fourth write, or at every write with FULL=1. */
const KILL_POINT_STRIDE = chooseCaseCount(4, 1);
const RERUN = { attempt: 2 };
const OTHER_WORKFLOW = {
  env: { GITHUB_RUN_NUMBER: '7', GITHUB_WORKFLOW_REF: 'acme/shop/.github/workflows/undo.yml@refs/heads/main' },
};

const buildApp = (workerTag: string) => [
  ...buildRoutedService('web', '1'),
  ...buildRoutedService('api', '1'),
  buildDeploymentManifest('worker', workerTag),
];

const buildRollbackInputs = ({ helm }: Team) => ({ command: 'rollback', ...(helm && { helm: 'upgrade shop' }) });

/** Kills the runner just before the first write that is due. Returns false if the rollback ended first. */
const killRollbackAtWrite = async (team: Team, isDue: (writeCount: number) => boolean): Promise<boolean> => {
  const die = new AbortController();
  let writeCount = 0;
  const matches = ({ verb, resource, dryRun }: AuditEntry): boolean => {
    const isWrite = ['create', 'update', 'patch', 'delete'].includes(verb) && !/leases|reviews/.test(resource);
    if (!isWrite || dryRun || !isDue(++writeCount)) return false;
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
      for (let writeNumber = 1, wasKilled = true; wasKilled; writeNumber += KILL_POINT_STRIDE)
        await inTeam(options, async (team) => {
          await team.deploy(buildApp('2'));
          wasKilled = await killRollbackAtWrite(team, (count) => count === writeNumber);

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

describe('after a Helm rollback that was killed just before Helm', () => {
  const afterKill = (body: (team: Team) => Promise<void>) =>
    inTeam({ tool: 'helm', inputs: { deployment: 'web' }, installed: buildApp('1') }, async (team) => {
      await team.deploy(buildApp('2'));
      const isOnRecord = () => JSON.stringify(team.object('Deployment', 'web').metadata).includes('openRollback');
      expect([await killRollbackAtWrite(team, isOnRecord), team.helm?.history.length]).toEqual([true, 2]);
      await body(team);
    });

  test('a push of the same files is no release, so the next rollback still undoes the last one', () =>
    afterKill(async (team) => {
      expectStatus(await team.deploy(buildApp('2')), 'unchanged', 'already-running', 0);
      await team.release(buildRollbackInputs(team));

      expect(team.readTags('worker')).toEqual(['1']);
    }));

  test('a second rollback undoes the rollback of an `image` release, and not the chart', () =>
    afterKill(async (team) => {
      await team.release({ image: 'registry.example/web:3' });
      await team.release(buildRollbackInputs(team));
      await team.release(buildRollbackInputs(team));

      expect(team.readTags('web', 'worker')).toEqual(['3', '2']);
    }));
});

test("a release without a canary does not count as the promotion of its run's canary", () =>
  inTeam({ tool: 'apply', inputs: { deployment: 'web' }, installed: buildApp('1') }, async (team) => {
    await team.deploy(buildApp('2'), {}, buildNumberedRun(42, { job: 'config' }));
    await team.release({ image: 'registry.example/web:2', until: '50' }, buildNumberedRun(42));
    await team.release({ command: 'abort' });

    const promote = await team.release({ command: 'promote' }, buildNumberedRun(42, { job: 'approve' }));

    expect([promote.code, promote.outputs['status']]).toEqual([1, 'rejected']);
  }));

test('a re-run of a release and its rollback rolls back again', () =>
  inTeam({ tool: 'apply', inputs: { deployment: 'web' }, installed: buildApp('1') }, async (team) => {
    for (const attempt of [1, 2]) {
      await team.deploy(buildApp('2'), {}, buildNumberedRun(42, { attempt }));
      await team.release({ command: 'rollback' }, buildNumberedRun(42, { attempt, job: 'undo' }));

      expect(team.readTags('worker')).toEqual(['1']);
    }
  }));

test.each(sampleCombinations(TEAM_TOOLS, ['api, web', 'web, api'], (tool, deployment) => ({ tool, deployment })))(
  'with `$tool`, a re-run of a rollback of $deployment does not bring the added api back',
  ({ tool, deployment }) =>
    inTeam({ tool, inputs: { deployment }, installed: buildRoutedService('web', '1') }, async (team) => {
      const files = [...buildRoutedService('web', '1'), ...buildRoutedService('api', '1')];
      await team.deploy(files, {}, buildNumberedRun(41));
      await team.release(buildRollbackInputs(team), buildNumberedRun(42));

      const rerun = await team.release(buildRollbackInputs(team), buildNumberedRun(42, RERUN));

      expectStatus(rerun, 'unchanged', 'already-running', 0);
      expect(listObjectNames(team, 'apps/v1', 'Deployment')).toEqual(['web']);
    }),
);

test.each(['worker', 'web'])(
  'a late push is rejected after another workflow has rolled back a release of %s',
  (name) => {
    const buildFiles = (tag: string) => [
      ...buildRoutedService('web', name === 'web' ? tag : '1'),
      buildDeploymentManifest('worker', tag),
    ];
    return inTeam({ tool: 'apply', inputs: { deployment: 'web' }, installed: buildFiles('1') }, async (team) => {
      await team.deploy(buildFiles('3'), {}, buildNumberedRun(43));
      await team.deploy(buildFiles('4'), {}, buildNumberedRun(44));
      await team.release({ command: 'rollback' }, OTHER_WORKFLOW);

      expectStatus(await team.deploy(buildFiles('2'), {}, buildNumberedRun(42)), 'rejected', 'superseded', 1);
      expect(team.readTags('worker')).toEqual(['3']);
    });
  },
);

test('a late push is rejected after a rollback has deleted the Deployment that the step names first', () =>
  inTeam(
    { tool: 'apply', inputs: { deployment: 'api, web' }, installed: buildRoutedService('web', '1') },
    async (team) => {
      await team.deploy(buildApp('3'), {}, buildNumberedRun(43));
      await team.release({ command: 'rollback' }, OTHER_WORKFLOW);

      expectStatus(await team.deploy(buildApp('2'), {}, buildNumberedRun(42)), 'rejected', 'superseded', 1);
    },
  ));

test('the history tells a rollback from a release', () =>
  inTeam({ tool: 'apply', inputs: { deployment: 'web' }, installed: buildApp('1') }, async (team) => {
    await team.deploy(buildApp('2'));
    await team.release({ command: 'rollback' });

    const records = Object.values(team.object('ConfigMap', 'canary-history-web')['data'] as Record<string, string>);
    expect(records.flatMap((text) => JSON.parse(text)).map(({ isRollback }) => isRollback)).toEqual([false, true]);
  }));
