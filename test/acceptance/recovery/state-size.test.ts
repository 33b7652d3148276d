// Tests releases whose saved state is near its size limit, or beyond it.
import { expect, test } from 'vitest';
import { buildRoutedService } from '../../sandbox/manifests.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { expectTeamCleanedUp, inTeam, type Team } from '../harness/team.ts';

/** The plan holds the new pod template, so one long field in it sets the state's size. */
const buildWeb = (tag: string, kibibytes: number) =>
  buildRoutedService('web', tag, { container: { workingDir: '/x'.repeat(512 * kibibytes) } });

const inWebTeam = (body: (team: Team) => Promise<void>) =>
  inTeam({ tool: 'helm', installed: buildWeb('1', 0), inputs: { deployment: 'web' } }, body);

test.each(['run', 'plan'])('`%s` rejects a plan that does not fit in the state, and writes nothing', (command) =>
  inWebTeam(async (team) => {
    const release = await team.deploy(buildWeb('2', 700), { command });

    expect(release.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'invalid-config' });
    expectFinding(release, 'state-too-large', 'error', 'ConfigMap shop/canary-rollout-web');
    expect(team.cluster.writes().filter(({ dryRun, resource }) => !dryRun && !resource.endsWith('reviews'))).toEqual(
      [],
    );
  }),
);

test('rolls back at once, and cleans up, if the evidence outgrows the state', () =>
  inWebTeam(async (team) => {
    const metrics = Array.from({ length: 20 }, (_, index) => ERRORS_METRIC.replace('errors', `errors-${index}`));
    const weights = Array.from({ length: 20 }, (_, index) => 40 + index);
    const inputs = { metrics: metrics.join('\n'), weights: weights.join(', '), interval: '3s' };
    let [failedAt, failedSaves] = [0, 0];
    const onLine = (line: string): void => {
      if (!line.includes('Could not save the rollout state')) return;
      failedAt ||= Date.now();
      failedSaves += 1;
    };

    const release = await team.deploy(buildWeb('2', 610), inputs, { onLine });

    expectStatus(release, 'rolled-back', 'invalid-config', 1);
    expect(release.result.reason).toContain('768 KiB');
    expect(failedSaves).toBe(1);
    expect(Date.now() - failedAt).toBeLessThan(60_000);
    expect(team.readTags('web')).toEqual(['1']);
    expectTeamCleanedUp(team);
  }));
