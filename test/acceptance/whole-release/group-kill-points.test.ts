// Kills the runner of a release of several Deployments between two members' writes.
import { expect, test } from 'vitest';
import { sampleCombinations, sampleEverySecond } from '../../case-sampling.ts';
import {
  buildGroupRelease,
  expectGroupOnVersion,
  GROUP_SERVICES,
  inGroupShop,
  readSavedMemberStages,
} from '../harness/group-shop.ts';
import { runCommandJob } from '../harness/rollout-control.ts';
import type { Team } from '../harness/team.ts';
import { expectTeamCleanedUp, TEAM_TOOLS } from '../harness/team.ts';

/** Each row has a stage that some member has saved, or '' before the first save, and the write at which the runner dies. */
const KILL_POINTS = [
  ['', 'create configmaps canary-rollout-admin'],
  ['prepare-application', 'create jobs'],
  ['canary', 'create deployments api'],
  ['shift', 'patch httproutes api'],
  ['all-traffic', 'patch httproutes admin'],
  ['commit', 'patch httproutes api'],
  ['update-stable', 'patch deployments admin'],
  ['update-stable', 'patch deployments web'],
  ['return-all', 'patch httproutes api'],
  ['remove-canary', 'delete deployments api'],
  ['finish-application', 'patch deployments api'],
  ['verify-stable', 'delete configmaps canary-rollout-admin'],
] as const;

const expectNextRelease = async (team: Team, tag: string) => {
  const release = await team.deploy(buildGroupRelease(tag));
  expect(release.code, release.stdout).toBe(0);
  expectGroupOnVersion(team, tag);
};

const RECOVERIES = {
  'a re-run': async (team: Team) => {
    await expectNextRelease(team, '2');
    expect(team.jobs).toHaveLength(1);
  },
  'another release': (team: Team) => expectNextRelease(team, '3'),
  'a sweep without the files': async (team: Team) => {
    const sweep = await runCommandJob(team, 'sweep', { deployment: '' });
    const versions = [...team.readTags(...GROUP_SERVICES), ...GROUP_SERVICES.flatMap(team.readModes)];
    expect(new Set(versions).size, sweep.stdout).toBe(1);
    expectTeamCleanedUp(team);
  },
};

const kills = sampleCombinations(
  KILL_POINTS,
  Object.entries(RECOVERIES).flatMap(([by, recover]) => [true, false].map((isLost) => ({ by, recover, isLost }))),
  ([stage, write], recovery) => ({ stage, write, ...recovery }),
);
const cases = sampleCombinations(sampleEverySecond(kills), TEAM_TOOLS, (kill, tool) => ({ tool, ...kill }));

test.each(cases)(
  'recovers $tool killed at $write in $stage (write lost: $isLost) by $by',
  ({ tool, stage, write, isLost, recover }) =>
    inGroupShop(tool, async (team) => {
      const die = new AbortController();
      team.cluster.faults.push({
        answer: { kind: 'silence' },
        matches: ({ verb, resource, name: pathName, body, dryRun }) => {
          const name = pathName || (body as { metadata?: { name?: string } } | null)?.metadata?.name;
          if (dryRun || die.signal.aborted || !`${verb} ${resource} ${name}`.startsWith(write)) return false;
          if (stage !== '' && !readSavedMemberStages(team).includes(stage)) return false;
          die.abort();
          return isLost;
        },
      });
      const killed = await team.deploy(buildGroupRelease('2'), {}, { die: die.signal });
      expect(killed.signal, killed.stdout).toBe('SIGKILL');

      await recover(team);
    }),
);
