import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { finishJob } from '../../sandbox/cluster/jobs.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { expectFinding } from '../harness/findings.ts';
import { evictAppPods, waitMs } from '../harness/lifecycle.ts';
import { CLUSTER_BLAMED, HOLDING_WEIGHT, JOB_RUNNING } from '../harness/log-lines.ts';
import {
  expectStatus,
  readRouteWeights,
  readSavedState,
  runCommandJob,
  startShopRelease,
} from '../harness/rollout-control.ts';
import {
  expectCleanedUp,
  expectClusterUntouched,
  expectRejected,
  filterApiCalls,
  GOOD_IMAGE,
  inShop,
  type ReleaseRun,
  type Shop,
} from '../harness/shop.ts';

const JOB_YAML = `
apiVersion: batch/v1
kind: Job
metadata: { name: smoke }
spec:
  template:
    metadata:
      labels: { app: smoke }
      annotations: { sandbox/logs: "expected 3 orders, got none" }
    spec:
      containers:
        - name: test
          image: {{image}}
          args: ["http://{{service}}/orders", {{ weight }}, "{{.status}}"]
`;
const checks = '- { job: k8s/smoke.yaml, within: 20s }';

const createJobWorkspace = (text = JOB_YAML): { readonly workspace: string } => {
  const workspace = mkdtempSync(join(tmpdir(), 'job-checks-'));
  mkdirSync(join(workspace, 'k8s'));
  writeFileSync(join(workspace, 'k8s/smoke.yaml'), text);
  onTestFinished(() => rmSync(workspace, { recursive: true }));
  return { workspace };
};

const listJobs = ({ cluster }: Shop): KubeObject[] => cluster.list('batch/v1', 'Job', 'shop');

/** Finishes the next Job with this exit code, as soon as its pod is running. */
const finishNextJob = async (shop: Shop, exitCode: number): Promise<KubeObject> => {
  const findRunningJob = () =>
    listJobs(shop).find(({ status }) => (status as { ready?: number } | undefined)?.ready === 1);
  await shop.until('a Job that runs', () => findRunningJob() !== undefined);
  const job = findRunningJob() as KubeObject;
  finishJob(shop.cluster.context, job, exitCode);
  return job;
};

const expectJobsCleanedUp = async (shop: Shop): Promise<void> => {
  await expectCleanedUp(shop);
  expect(listJobs(shop)).toEqual([]);
};

const expectCheckRollback = async (shop: Shop, release: ReleaseRun, reason: string): Promise<void> => {
  expectStatus(release, 'rolled-back', 'check-failed', 1);
  expect(release.outputs['reason']).toContain(reason);
  await expectJobsCleanedUp(shop);
};

describe('a Job check', () => {
  test(
    'runs the check Job before the first traffic and at each weight, with its placeholders filled in',
    inShop({}, async (shop) => {
      const { ended, waitForLogLine } = startShopRelease(shop, { checks }, createJobWorkspace());
      await waitForLogLine(JOB_RUNNING);
      expect(readRouteWeights(shop)[1]).toBe(0);
      expect(JSON.stringify(readSavedState(shop))).not.toContain('/orders');
      const jobs = [await finishNextJob(shop, 0), await finishNextJob(shop, 0)];
      const release = await ended;

      expect(release.outputs['status'], release.stdout).toBe('promoted');
      expect(jobs.map(({ spec }) => spec)).toMatchObject(
        ['0', '50'].map((weight) => ({
          template: {
            spec: {
              containers: [{ image: GOOD_IMAGE, args: ['http://checkout-canary/orders', weight, '{{.status}}'] }],
            },
          },
        })),
      );
      expect(release.result).toMatchObject({
        workflows: jobs.map(({ metadata }) => ({ job: metadata.name, state: 'passed' })),
      });
      await expectJobsCleanedUp(shop);
    }),
  );

  test.each(['summary', 'off'])(
    'rolls back when the check Job fails, and shows or hides its log according to `pod-logs: %s`',
    (logs) =>
      inShop({}, async (shop) => {
        const { ended } = startShopRelease(shop, { checks, 'pod-logs': logs }, createJobWorkspace());
        await finishNextJob(shop, 0);
        await finishNextJob(shop, 22);
        const release = await ended;

        await expectCheckRollback(shop, release, 'Job k8s/smoke.yaml failed: container test exited with code 22');
        expect(release.everything.includes('expected 3 orders')).toBe(logs === 'summary');
      })(),
  );

  test.each([
    ['does not finish', JOB_YAML, 'Check failed: Job k8s/smoke.yaml did not finish within 20'],
    [
      'cannot pull its image',
      JOB_YAML.replace('{{image}}', 'test:missing'),
      'did not start within 20s, ImagePullBackOff',
    ],
  ])('rolls back if the check Job %s', (_name, text, reason) =>
    inShop({}, async (shop) => {
      await expectCheckRollback(shop, await shop.release({ checks }, createJobWorkspace(text)), reason);
    })(),
  );

  test.for([
    [0, 'promoted'],
    [1, 'rolled-back'],
  ] as const)(
    'runs a Job again that failed while the canary was evicted, and exit code %i ends as %s',
    ([code, status]) =>
      inShop({}, async (shop) => {
        const { ended, waitForLogLine } = startShopRelease(shop, { checks }, createJobWorkspace());
        await finishNextJob(shop, 0);
        await waitForLogLine(HOLDING_WEIGHT);
        await shop.until('the second Job to run', () => JSON.stringify(listJobs(shop)).includes('"ready":1'));
        evictAppPods(shop, 'checkout-canary', 5_000);
        await waitMs(1_000);
        shop.cluster.pace.startDelayMs = 100;
        const disrupted = await finishNextJob(shop, 7);
        const repeated = await finishNextJob(shop, code);
        const release = await ended;

        expect(repeated.metadata.name).not.toBe(disrupted.metadata.name);
        expect(release.outputs['status'], release.stdout).toBe(status);
        expect(CLUSTER_BLAMED.test(release.summary)).toBe(false);
        expect(release.result).toMatchObject({ workflows: [{ state: 'passed' }, { job: repeated.metadata.name }] });
        await expectJobsCleanedUp(shop);
      })(),
  );

  test(
    'rolls back if the check Job is deleted',
    inShop({}, async (shop) => {
      const { ended, waitForLogLine } = startShopRelease(shop, { checks }, createJobWorkspace());
      await waitForLogLine(JOB_RUNNING);
      shop.cluster.delete('batch/v1', 'Job', 'shop', listJobs(shop)[0]?.metadata.name ?? '');

      await expectCheckRollback(shop, await ended, 'it was deleted');
    }),
  );

  test(
    'a cancellation deletes the running check Job',
    inShop({ post: true }, async (shop) => {
      const { waitForLogLine, cancel } = startShopRelease(shop, { checks }, createJobWorkspace());
      await waitForLogLine(JOB_RUNNING);
      await cancel();

      expect(filterApiCalls(shop.cluster.calls, 'delete', 'jobs')).toHaveLength(1);
      await expectJobsCleanedUp(shop);
    }),
  );

  test(
    'a sweep without `checks` deletes the check Job of a killed run',
    inShop({}, async (shop) => {
      const { waitForLogLine, die } = startShopRelease(shop, { checks }, createJobWorkspace());
      await waitForLogLine(JOB_RUNNING);
      await die();
      expect(listJobs(shop)).toHaveLength(1);

      expectStatus(await runCommandJob(shop, 'sweep'), 'accepted', 'swept', 0);
      await expectJobsCleanedUp(shop);
    }),
  );

  test(
    'the next run does not retry a check Job that failed while the runner was lost',
    inShop({}, async (shop) => {
      const { waitForLogLine, die } = startShopRelease(shop, { checks }, createJobWorkspace());
      await waitForLogLine(JOB_RUNNING);
      await die();
      await finishNextJob(shop, 1);

      await expectCheckRollback(shop, await shop.release({ checks }, createJobWorkspace()), 'exited with code 1');
      expect(filterApiCalls(shop.cluster.calls, 'create', 'jobs')).toHaveLength(1);
    }),
  );

  test(
    '`resume` requires the same `checks`, and then runs the check Job',
    inShop({}, async (shop) => {
      const first = startShopRelease(shop, { checks, weights: '20, 50', until: '20' }, createJobWorkspace());
      await finishNextJob(shop, 0);
      await finishNextJob(shop, 0);
      expectStatus(await first.ended, 'paused', 'paused', 0);

      const rejectedResume = await runCommandJob(shop, 'resume');
      expectStatus(rejectedResume, 'rejected', 'command-refused', 1);
      expect(rejectedResume.outputs['reason']).toContain('the same `checks`');
      const second = startShopRelease(shop, { command: 'resume', checks }, createJobWorkspace());
      await finishNextJob(shop, 0);
      expect((await second.ended).outputs['status']).toBe('promoted');
    }),
  );

  test(
    '`plan` lists the check Job and its RBAC permissions, and does not run it',
    inShop({}, async (shop) => {
      const { summary, stdout } = await shop.release(
        { checks, command: 'plan' },
        createJobWorkspace(JOB_YAML.replace('service}', 'servce}')),
      );

      expect(summary).toContain('The Job `k8s/smoke.yaml` is started before the canary gets traffic');
      expect(summary).toContain('resources: ["jobs"]');
      expect(stdout).toContain('Did you mean `{{service}}`?');
      expectClusterUntouched(shop);
    }),
  );

  test.each([
    ['app: smoke', 'app: checkout', '[check-job-labels]'],
    ['name: smoke', 'name: smoke, namespace: other', '[check-job-namespace]'],
    ['{{ weight }}', '{{preview}}', 'has no value in this release'],
    ['kind: Job', 'kind: CronJob', 'Expected a `batch/v1` Job'],
    ['containers:', 'container:', 'no `spec.template.spec.containers`'],
    ['  template:', '  completions: 0\n  template:', 'without running a test'],
    ['apiVersion', '{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }\n---\napiVersion', 'would be ignored'],
  ])('rejects a check Job before any write if %j is replaced by %j', (from, to, message) =>
    inShop({}, async (shop) => {
      const release = await shop.release({ checks }, createJobWorkspace(JOB_YAML.replace(from, to)));

      expectRejected(shop, release, 'invalid-config');
      expect(release.stdout).toContain(message);
    })(),
  );

  test(
    'reads check Jobs only from the workspace, and reports all invalid paths at once',
    inShop({}, async (shop) => {
      const release = await shop.release({ checks: '- job: ../a.yaml\n- job: b.yaml' }, createJobWorkspace());

      expectRejected(shop, release, 'invalid-config');
      expectFinding(release, 'invalid-check', 'error', 'inside the workspace');
      expectFinding(release, 'invalid-check', 'error', '`b.yaml`');
    }),
  );
});
