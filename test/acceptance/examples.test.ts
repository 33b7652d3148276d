// Runs every folder of examples/ unmodified. The first three tests pick up a new folder automatically.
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
const PUSH_EVENT = pushEvent(COMMIT);
const MINUTE = 60_000;

/** The rule ids of the warnings that a healthy release gets, by example. All other examples get none. */
const EXPECTED_WARNINGS: Readonly<Record<string, readonly string[]>> = { 'ingress-nginx': ['router-end-of-life'] };

const getScenario = (name: string): Scenario => {
  const scenario = SCENARIOS.find((candidate) => candidate.name === name);
  if (scenario === undefined) throw new Error(`There is no scenario ${name}`);
  return scenario;
};
const GOOD_SCENARIO = getScenario('equal');
const BAD_SCENARIO = getScenario('500-for-5%');

const waitMs = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const joinLogs = (runs: readonly StepRun[]): string => runs.map(({ stdout }) => stdout).join('\n');
const listJobStatuses = (runs: readonly StepRun[]): string[] =>
  runs.map(({ job, outputs }) => `${job}: ${outputs['status']}`);
const parseResultOutput = ({ outputs }: StepRun): Result => JSON.parse(outputs['result'] ?? 'null');

/** Asserts that only stable remains, that it runs this image, and that no request violated GitHub's API contract. */
const expectOnlyStableRuns = ({ sandbox: { cluster, github } }: Playing, image: string): void => {
  const images = cluster
    .list('apps/v1', 'Deployment', 'shop')
    .map(
      (deployment) => viewSpec<{ template: PodTemplate }>(deployment).template.spec.containers[0]?.image.split('@')[0],
    );
  expect(images).toEqual([image]);
  expect(github.violations).toEqual([]);
};

/** These examples release several Deployments, and are tested in monorepo.test.ts and examples-whole.test.ts. */
const MULTI_DEPLOYMENT_EXAMPLES = ['monorepo', 'helm', 'apply'];

describe.each(allExamples().filter(({ name }) => !MULTI_DEPLOYMENT_EXAMPLES.includes(name)))(
  'examples/$name',
  (example) => {
    test('the example workflow promotes a good version', () =>
      withExample(example, GOOD_SCENARIO, async (session) => {
        const runs = await session.trigger(PUSH_EVENT);

        expect(runs.at(-1), joinLogs(runs)).toMatchObject({ code: 0, outputs: { status: 'promoted' } });
        expect(
          runs.flatMap((run) =>
            parseResultOutput(run).findings.flatMap(({ rule, severity }) => (severity === 'note' ? [] : [rule])),
          ),
          joinLogs(runs),
        ).toEqual(EXPECTED_WARNINGS[example.name] ?? []);
        expect(session.app.totals().onNew).toBeGreaterThan(1_000);
        expect(session.sandbox.github.statuses.at(-1)?.state).toBe('success');
        expectOnlyStableRuns(session, NEW_IMAGE);
      }));

    test('the example workflow rolls back a version that fails 5% of its requests', () =>
      withExample(example, BAD_SCENARIO, async (session) => {
        const runs = await session.trigger(PUSH_EVENT);

        expect(runs, joinLogs(runs)).toMatchObject([
          { code: 1, outputs: { status: 'rolled-back', 'reason-code': 'metric-failed' } },
        ]);
        expect(session.sandbox.github.statuses.at(-1)?.state).toBe('failure');
        expectOnlyStableRuns(session, OLD_IMAGE);
      }));

    test('the example workflow is rejected without its RoleBindings', () => {
      const rbac = example.rbac.filter(({ kind }) => kind !== 'RoleBinding');
      return withExample({ ...example, rbac }, GOOD_SCENARIO, async ({ trigger, sandbox }) => {
        const runs = await trigger(PUSH_EVENT);

        expect(runs[0]?.outputs, joinLogs(runs)).toMatchObject({ status: 'rejected', 'reason-code': 'forbidden' });
        expect(sandbox.cluster.writes()).toEqual([]);
      });
    });
  },
);

describe('examples/approval', () => {
  const example = readExample('approval');
  const SCHEDULE = { name: 'schedule', payload: {} };

  test('keeps a healthy canary through a sweep, and promotes it after the approval', () =>
    withExample(example, GOOD_SCENARIO, async (session) => {
      const sweeps: StepRun[] = [];
      const review = async (): Promise<boolean> => {
        await waitMs(10 * MINUTE);
        sweeps.push(...(await session.trigger(SCHEDULE)));
        return true;
      };
      const runs = await session.trigger(PUSH_EVENT, { review });

      expect(listJobStatuses(runs), joinLogs(runs)).toEqual(['canary: paused', 'promote: promoted']);
      expect(sweeps, joinLogs(sweeps)).toMatchObject([{ code: 0 }]);
      expectOnlyStableRuns(session, NEW_IMAGE);
    }));

  test('a scheduled sweep rolls back a canary that starts failing while it waits for approval', () => {
    const state = { isFailing: false };
    const lateFailure: Scenario = {
      ...GOOD_SCENARIO,
      change: (_, { isNew }) => (isNew && state.isFailing ? { code: 500 } : null),
    };
    return withExample(example, lateFailure, async (session) => {
      const runs = await session.trigger(PUSH_EVENT, { review: async () => false });
      state.isFailing = true;
      await waitMs(10 * MINUTE);
      const sweeps = await session.trigger(SCHEDULE);

      expect(listJobStatuses(runs), joinLogs(runs)).toEqual(['canary: paused']);
      expect(sweeps).toHaveLength(1);
      expectOnlyStableRuns(session, OLD_IMAGE);
    });
  });
});

describe('examples/chatops', () => {
  const example = readExample('chatops');
  const postComment = ({ sandbox, trigger }: Playing, body: string): Promise<readonly StepRun[]> =>
    trigger(commentEvent(sandbox.github.say({ issue: PULL, body, author: 'mona' })));

  test('aborts on `/canary abort`, and ignores other comments', () =>
    withExample(example, GOOD_SCENARIO, async (session) => {
      const release = session.trigger(PUSH_EVENT);
      await waitMs(2 * MINUTE);
      const commands = [
        ...(await postComment(session, 'Looks good')),
        ...(await postComment(session, '/canary abort')),
      ];

      expect(listJobStatuses([...commands, ...(await release)]), joinLogs(commands)).toEqual([
        'steer: accepted',
        'release: aborted',
      ]);
      expectOnlyStableRuns(session, OLD_IMAGE);
    }));

  test('pauses and promotes on comments, and rolls back from "Run workflow"', () =>
    withExample(example, GOOD_SCENARIO, async (session) => {
      const release = session.trigger(PUSH_EVENT);
      await waitMs(2 * MINUTE);
      const commands = [
        ...(await postComment(session, '/canary pause')),
        ...(await postComment(session, '/canary promote')),
      ];

      expect(listJobStatuses([...commands, ...(await release)]), joinLogs(commands)).toEqual([
        'steer: accepted',
        'advance: accepted',
        'release: promoted',
      ]);
      expectOnlyStableRuns(session, NEW_IMAGE);

      await waitMs(2 * MINUTE);
      const rollback = await session.trigger({
        name: 'workflow_dispatch',
        payload: { inputs: { command: 'rollback' } },
      });

      expect(rollback, joinLogs(rollback)).toMatchObject([{ job: 'rollback', code: 0 }]);
      expectOnlyStableRuns(session, OLD_IMAGE);
    }));
});
