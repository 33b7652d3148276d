// Every folder of examples/, as written. A new folder is played by the first three tests without a change here.
import { describe, expect, test } from 'vitest';
import type { Scenario } from '../sandbox/app/scenario.ts';
import { SCENARIOS } from '../sandbox/app/scenarios.ts';
import { type PodTemplate, viewSpec } from '../sandbox/cluster/objects.ts';
import { allExamples, readExample } from '../sandbox/examples/folder.ts';
import type { StepRun } from '../sandbox/examples/jobs.ts';
import { COMMIT, NEW_IMAGE, type Playing, PULL, withExample } from '../sandbox/examples/play.ts';
import { commentEvent, pushEvent } from '../sandbox/github/events.ts';
import type { Result } from './shop.ts';

const OLD_IMAGE = 'ghcr.io/acme/checkout:1.4.1';
const PUSH = pushEvent(COMMIT);
const MINUTE = 60_000;

/** The warnings of a healthy release, by rule id. Any other example has none. */
const WARNINGS: Readonly<Record<string, readonly string[]>> = { 'ingress-nginx': ['router-end-of-life'] };

const scenario = (name: string): Scenario => {
  const found = SCENARIOS.find((one) => one.name === name);
  if (found === undefined) throw new Error(`There is no scenario ${name}`);
  return found;
};
const GOOD = scenario('equal');
const BAD = scenario('500-for-5%');

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const logOf = (runs: readonly StepRun[]): string => runs.map(({ stdout }) => stdout).join('\n');
const outcomes = (runs: readonly StepRun[]): string[] => runs.map(({ job, outputs }) => `${job}: ${outputs['status']}`);
const resultOf = ({ outputs }: StepRun): Result => JSON.parse(outputs['result'] ?? 'null');

/** Only stable is left, with this image, and GitHub was called according to its API. */
const expectRunning = ({ sandbox: { cluster, github } }: Playing, image: string): void => {
  const images = cluster
    .list('apps/v1', 'Deployment', 'shop')
    .map((one) => viewSpec<{ template: PodTemplate }>(one).template.spec.containers[0]?.image.split('@')[0]);
  expect(images).toEqual([image]);
  expect(github.violations).toEqual([]);
};

/** These release more than one Deployment: monorepo.test.ts and examples-whole.test.ts play them. */
const APART = ['monorepo', 'helm', 'apply'];

describe.each(allExamples().filter(({ name }) => !APART.includes(name)))('examples/$name', (example) => {
  test('promotes a good version', () =>
    withExample(example, GOOD, async (playing) => {
      const runs = await playing.trigger(PUSH);

      expect(runs.at(-1), logOf(runs)).toMatchObject({ code: 0, outputs: { status: 'promoted' } });
      expect(
        runs.flatMap((run) =>
          resultOf(run).findings.flatMap(({ rule, severity }) => (severity === 'note' ? [] : [rule])),
        ),
        logOf(runs),
      ).toEqual(WARNINGS[example.name] ?? []);
      expect(playing.app.totals().onNew).toBeGreaterThan(1_000);
      expect(playing.sandbox.github.statuses.at(-1)?.state).toBe('success');
      expectRunning(playing, NEW_IMAGE);
    }));

  test('rolls back a version that fails 5% of its requests', () =>
    withExample(example, BAD, async (playing) => {
      const runs = await playing.trigger(PUSH);

      expect(runs, logOf(runs)).toMatchObject([
        { code: 1, outputs: { status: 'rolled-back', 'reason-code': 'metric-failed' } },
      ]);
      expect(playing.sandbox.github.statuses.at(-1)?.state).toBe('failure');
      expectRunning(playing, OLD_IMAGE);
    }));

  test('is rejected without its RoleBindings', () => {
    const rbac = example.rbac.filter(({ kind }) => kind !== 'RoleBinding');
    return withExample({ ...example, rbac }, GOOD, async ({ trigger, sandbox }) => {
      const runs = await trigger(PUSH);

      expect(runs[0]?.outputs, logOf(runs)).toMatchObject({ status: 'rejected', 'reason-code': 'forbidden' });
      expect(sandbox.cluster.writes()).toEqual([]);
    });
  });
});

describe('examples/approval', () => {
  const example = readExample('approval');
  const SCHEDULE = { name: 'schedule', payload: {} };

  test('keeps a healthy canary through a sweep, and promotes it after the approval', () =>
    withExample(example, GOOD, async (playing) => {
      const sweeps: StepRun[] = [];
      const review = async (): Promise<boolean> => {
        await sleep(10 * MINUTE);
        sweeps.push(...(await playing.trigger(SCHEDULE)));
        return true;
      };
      const runs = await playing.trigger(PUSH, { review });

      expect(outcomes(runs), logOf(runs)).toEqual(['canary: paused', 'promote: promoted']);
      expect(sweeps, logOf(sweeps)).toMatchObject([{ code: 0 }]);
      expectRunning(playing, NEW_IMAGE);
    }));

  test('rolls back by its sweep a canary that starts to fail while it waits', () => {
    const state = { isFailing: false };
    const late: Scenario = { ...GOOD, change: (_, { isNew }) => (isNew && state.isFailing ? { code: 500 } : null) };
    return withExample(example, late, async (playing) => {
      const runs = await playing.trigger(PUSH, { review: async () => false });
      state.isFailing = true;
      await sleep(10 * MINUTE);
      const sweeps = await playing.trigger(SCHEDULE);

      expect(outcomes(runs), logOf(runs)).toEqual(['canary: paused']);
      expect(sweeps).toHaveLength(1);
      expectRunning(playing, OLD_IMAGE);
    });
  });
});

describe('examples/chatops', () => {
  const example = readExample('chatops');
  const comment = ({ sandbox, trigger }: Playing, body: string): Promise<readonly StepRun[]> =>
    trigger(commentEvent(sandbox.github.say({ issue: PULL, body, author: 'mona' })));

  test('aborts on a comment, and ignores other comments', () =>
    withExample(example, GOOD, async (playing) => {
      const release = playing.trigger(PUSH);
      await sleep(2 * MINUTE);
      const commands = [...(await comment(playing, 'Looks good')), ...(await comment(playing, '/canary abort'))];

      expect(outcomes([...commands, ...(await release)]), logOf(commands)).toEqual([
        'steer: accepted',
        'release: aborted',
      ]);
      expectRunning(playing, OLD_IMAGE);
    }));

  test('pauses and promotes on comments, and rolls back from "Run workflow"', () =>
    withExample(example, GOOD, async (playing) => {
      const release = playing.trigger(PUSH);
      await sleep(2 * MINUTE);
      const commands = [...(await comment(playing, '/canary pause')), ...(await comment(playing, '/canary promote'))];

      expect(outcomes([...commands, ...(await release)]), logOf(commands)).toEqual([
        'steer: accepted',
        'advance: accepted',
        'release: promoted',
      ]);
      expectRunning(playing, NEW_IMAGE);

      await sleep(2 * MINUTE);
      const rollback = await playing.trigger({
        name: 'workflow_dispatch',
        payload: { inputs: { command: 'rollback' } },
      });

      expect(rollback, logOf(rollback)).toMatchObject([{ job: 'rollback', code: 0 }]);
      expectRunning(playing, OLD_IMAGE);
    }));
});
