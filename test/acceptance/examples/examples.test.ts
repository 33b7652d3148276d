// Runs every folder of examples/ unmodified. The first three tests pick up a new folder automatically.

import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { getArrayAtPath } from '../../e2e/harness/json.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';
import { APP_SCENARIOS } from '../../sandbox/app/scenarios.ts';
import { type PodTemplate, viewSpec } from '../../sandbox/cluster/objects.ts';
import {
  EXAMPLES_ROOT,
  type Example,
  readAllExamples,
  readExample,
  readYamlObjects,
} from '../../sandbox/examples/folder.ts';
import type { StepRun } from '../../sandbox/examples/jobs.ts';
import {
  EXAMPLE_COMMIT,
  EXAMPLE_IMAGE,
  EXAMPLE_PULL_NUMBER,
  type RunningExample,
  runWithExample,
} from '../../sandbox/examples/run-example.ts';
import { buildCommentEvent, buildPushEvent } from '../../sandbox/github/events.ts';
import type { ResultOutput } from '../harness/shop.ts';

const OLD_IMAGE = 'ghcr.io/acme/checkout:1.4.1';
const PUSH_EVENT = buildPushEvent(EXAMPLE_COMMIT);
const MINUTE = 60_000;

/** The rule ids of the warnings that a healthy release gets, by example. All other examples get none. */
const EXPECTED_WARNINGS: Readonly<Record<string, readonly string[]>> = { 'ingress-nginx': ['router-end-of-life'] };

const getScenario = (name: string): Scenario => {
  const scenario = APP_SCENARIOS.find((candidate) => candidate.name === name);
  if (scenario === undefined) throw new Error(`There is no scenario ${name}`);
  return scenario;
};
const GOOD_SCENARIO = getScenario('equal');
const BAD_SCENARIO = getScenario('500-for-5%');

const waitMs = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const joinLogs = (runs: readonly StepRun[]): string => runs.map(({ stdout }) => stdout).join('\n');
const listJobStatuses = (runs: readonly StepRun[]): string[] =>
  runs.map(({ job, outputs }) => `${job}: ${outputs['status']}`);
const parseResultOutput = ({ outputs }: StepRun): ResultOutput => JSON.parse(outputs['result'] ?? 'null');

/** Asserts that only stable remains, that it runs this image, and that no request violated GitHub's API contract. */
const expectOnlyStableRuns = ({ sandbox: { cluster, github } }: RunningExample, image: string): void => {
  const images = cluster
    .list('apps/v1', 'Deployment', 'shop')
    .map(
      (deployment) => viewSpec<{ template: PodTemplate }>(deployment).template.spec.containers[0]?.image.split('@')[0],
    );
  expect(images).toEqual([image]);
  expect(github.violations).toEqual([]);
};

const expectPromoted = (example: Example, session: RunningExample, runs: readonly StepRun[]): void => {
  expect(runs.at(-1), joinLogs(runs)).toMatchObject({ code: 0, outputs: { status: 'promoted' } });
  expect(
    runs.flatMap((run) =>
      parseResultOutput(run).findings.flatMap(({ rule, severity }) => (severity === 'note' ? [] : [rule])),
    ),
    joinLogs(runs),
  ).toEqual(EXPECTED_WARNINGS[example.name] ?? []);
  expect(session.app.totals().onNew).toBeGreaterThan(1_000);
  expect(session.sandbox.github.statuses.at(-1)?.state).toBe('success');
  expectOnlyStableRuns(session, EXAMPLE_IMAGE);
};

/** These examples release several Deployments, and are tested in monorepo.test.ts and whole-release.test.ts. */
const MULTI_DEPLOYMENT_EXAMPLES = ['monorepo', 'helm', 'apply'];

const EXAMPLES = readAllExamples().filter(({ name }) => !MULTI_DEPLOYMENT_EXAMPLES.includes(name));

/** The tests at the end of this file promote a good version with these examples. */
const INTERACTIVE_EXAMPLES = ['approval', 'chatops'];

test.each(EXAMPLES.filter(({ name }) => !INTERACTIVE_EXAMPLES.includes(name)))(
  'the workflow of examples/$name promotes a good version',
  (example) =>
    runWithExample(example, GOOD_SCENARIO, async (session) =>
      expectPromoted(example, session, await session.trigger(PUSH_EVENT)),
    ),
);

describe.each(EXAMPLES)('examples/$name', (example) => {
  test('the example workflow rolls back a version that fails 5% of its requests', () =>
    runWithExample(example, BAD_SCENARIO, async (session) => {
      const runs = await session.trigger(PUSH_EVENT);

      expect(runs, joinLogs(runs)).toMatchObject([
        { code: 1, outputs: { status: 'rolled-back', 'reason-code': 'metric-failed' } },
      ]);
      expect(session.sandbox.github.statuses.at(-1)?.state).toBe('failure');
      expectOnlyStableRuns(session, OLD_IMAGE);
    }));

  test('the example workflow is rejected without its RoleBindings', () => {
    const rbac = example.rbac.filter(({ kind }) => kind !== 'RoleBinding');
    return runWithExample({ ...example, rbac }, GOOD_SCENARIO, async ({ trigger, sandbox }) => {
      const runs = await trigger(PUSH_EVENT);

      expect(runs[0]?.outputs, joinLogs(runs)).toMatchObject({ status: 'rejected', 'reason-code': 'forbidden' });
      expect(sandbox.cluster.writes()).toEqual([]);
    });
  });
});

/** Adds the RBAC of the sweep's CronJob, and a job with its arguments. The real-node suite runs it as a pod. */
const withSweepCronJob = (example: Example): Example => {
  const [cronJob, ...rbac] = readYamlObjects(join(EXAMPLES_ROOT, 'in-cluster/sweep.yaml'));
  const [command, ...flags] = getArrayAtPath(
    cronJob,
    'spec',
    'jobTemplate',
    'spec',
    'template',
    'spec',
    'containers',
    0,
    'args',
  );
  const inputs = {
    ...Object.fromEntries(flags.map((flag) => String(flag).slice(2).split('='))),
    ...{ command, namespace: cronJob?.metadata.namespace, kubeconfig: `\${{ secrets.KUBECONFIG }}` },
  };
  const jobs = { sweep: { steps: [{ uses: 'OWNER/canary-rollout@v1', with: inputs }] } };
  const workflows = [...example.workflows, { file: 'sweep.yml', on: { schedule: [] }, jobs }];
  return { ...example, rbac: [...example.rbac, ...rbac], workflows };
};

describe('examples/approval', () => {
  const example = withSweepCronJob(readExample('approval'));
  const SCHEDULE = { name: 'schedule', payload: {} };

  test('keeps a healthy canary through a sweep, and promotes it after the approval', () =>
    runWithExample(example, GOOD_SCENARIO, async (session) => {
      const sweeps: StepRun[] = [];
      const review = async (): Promise<boolean> => {
        await waitMs(10 * MINUTE);
        sweeps.push(...(await session.trigger(SCHEDULE)));
        return true;
      };
      const runs = await session.trigger(PUSH_EVENT, { review });

      expect(listJobStatuses(runs), joinLogs(runs)).toEqual(['canary: paused', 'promote: promoted']);
      expect(sweeps, joinLogs(sweeps)).toMatchObject([{ code: 0 }]);
      expectPromoted(example, session, runs);
    }));

  test('a scheduled sweep rolls back a canary that starts failing while it waits for approval', () => {
    const state = { isFailing: false };
    const lateFailure: Scenario = {
      ...GOOD_SCENARIO,
      change: (_, { isNew }) => (isNew && state.isFailing ? { code: 500 } : null),
    };
    return runWithExample(example, lateFailure, async (session) => {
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
  const postComment = ({ sandbox, trigger }: RunningExample, body: string): Promise<readonly StepRun[]> =>
    trigger(buildCommentEvent(sandbox.github.say({ issue: EXAMPLE_PULL_NUMBER, body, author: 'mona' })));

  test('pauses and promotes on comments, ignores other comments, and rolls back from "Run workflow"', () =>
    runWithExample(example, GOOD_SCENARIO, async (session) => {
      const release = session.trigger(PUSH_EVENT);
      await waitMs(2 * MINUTE);
      const commands = [
        ...(await postComment(session, 'Looks good')),
        ...(await postComment(session, '/canary pause')),
        ...(await postComment(session, '/canary promote')),
      ];

      expect(listJobStatuses([...commands, ...(await release)]), joinLogs(commands)).toEqual([
        'steer: accepted',
        'advance: accepted',
        'release: promoted',
      ]);
      expectPromoted(example, session, await release);

      await waitMs(2 * MINUTE);
      const rollback = await session.trigger({
        name: 'workflow_dispatch',
        payload: { inputs: { command: 'rollback' } },
      });

      expect(rollback, joinLogs(rollback)).toMatchObject([{ job: 'rollback', code: 0 }]);
      expectOnlyStableRuns(session, OLD_IMAGE);
    }));
});
