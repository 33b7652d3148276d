import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { endJob } from '../sandbox/cluster/jobs.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { expectFinding } from './findings.ts';
import { JOB_RUNNING } from './log-lines.ts';
import { expectClean, expectRejected, expectUntouched, GOOD, inShop, of, type Release, type Shop } from './shop.ts';
import { begin, expectStatus, give, stateOf, weightsOf } from './steering.ts';

const JOB = `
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

const withFile = (text = JOB): { readonly workspace: string } => {
  const workspace = mkdtempSync(join(tmpdir(), 'job-checks-'));
  mkdirSync(join(workspace, 'k8s'));
  writeFileSync(join(workspace, 'k8s/smoke.yaml'), text);
  onTestFinished(() => rmSync(workspace, { recursive: true }));
  return { workspace };
};

const jobsOf = ({ cluster }: Shop): KubeObject[] => cluster.list('batch/v1', 'Job', 'shop');

/** Ends the next Job as soon as its pod runs. */
const end = async (shop: Shop, exitCode: number): Promise<KubeObject> => {
  const running = () => jobsOf(shop).find(({ status }) => (status as { ready?: number } | undefined)?.ready === 1);
  await shop.until('a Job that runs', () => running() !== undefined);
  const job = running() as KubeObject;
  endJob(shop.cluster.context, job, exitCode);
  return job;
};

const expectGone = async (shop: Shop): Promise<void> => {
  await expectClean(shop);
  expect(jobsOf(shop)).toEqual([]);
};

const expectBack = async (shop: Shop, release: Release, why: string): Promise<void> => {
  expectStatus(release, 'rolled-back', 'check-failed', 1);
  expect(release.outputs['reason']).toContain(why);
  await expectGone(shop);
};

describe('a Job that tests the canary', () => {
  test(
    'has to pass before the first user and at each weight, and learns what it tests',
    inShop({}, async (shop) => {
      const { ended, said } = begin(shop, { checks }, withFile());
      await said(JOB_RUNNING);
      expect(weightsOf(shop)[1]).toBe(0);
      expect(JSON.stringify(stateOf(shop))).not.toContain('/orders');
      const jobs = [await end(shop, 0), await end(shop, 0)];
      const release = await ended;

      expect(release.outputs['status'], release.stdout).toBe('promoted');
      expect(jobs.map(({ spec }) => spec)).toMatchObject(
        ['0', '50'].map((weight) => ({
          template: {
            spec: { containers: [{ image: GOOD, args: ['http://checkout-canary/orders', weight, '{{.status}}'] }] },
          },
        })),
      );
      expect(release.result).toMatchObject({
        workflows: jobs.map(({ metadata }) => ({ job: metadata.name, state: 'passed' })),
      });
      await expectGone(shop);
    }),
  );

  test.each(['summary', 'off'])('rolls back when it fails, and `pod-logs: %s` says who sees its log', (logs) =>
    inShop({}, async (shop) => {
      const { ended } = begin(shop, { checks, 'pod-logs': logs }, withFile());
      await end(shop, 0);
      await end(shop, 22);
      const release = await ended;

      await expectBack(shop, release, 'Job k8s/smoke.yaml failed: container test exited with code 22');
      expect(release.everything.includes('expected 3 orders')).toBe(logs === 'summary');
    })(),
  );

  test.each([
    ['does not end', JOB, 'Check failed: Job k8s/smoke.yaml did not finish within 20'],
    ['has no image', JOB.replace('{{image}}', 'test:missing'), 'did not start within 20s, ImagePullBackOff'],
  ])('never passes when it %s', (_name, text, why) =>
    inShop({}, async (shop) => {
      await expectBack(shop, await shop.release({ checks }, withFile(text)), why);
    })(),
  );

  test(
    'never passes when somebody deletes it',
    inShop({}, async (shop) => {
      const { ended, said } = begin(shop, { checks }, withFile());
      await said(JOB_RUNNING);
      shop.cluster.delete('batch/v1', 'Job', 'shop', jobsOf(shop)[0]?.metadata.name ?? '');

      await expectBack(shop, await ended, 'it was deleted');
    }),
  );

  test(
    'is deleted by a cancel',
    inShop({ post: true }, async (shop) => {
      const { said, cancel } = begin(shop, { checks }, withFile());
      await said(JOB_RUNNING);
      await cancel();

      expect(of(shop.cluster.calls, 'delete', 'jobs')).toHaveLength(1);
      await expectGone(shop);
    }),
  );

  test(
    'is removed after a kill by a sweep that knows nothing of it',
    inShop({}, async (shop) => {
      const { said, die } = begin(shop, { checks }, withFile());
      await said(JOB_RUNNING);
      await die();
      expect(jobsOf(shop)).toHaveLength(1);

      expectStatus(await give(shop, 'sweep'), 'accepted', 'swept', 0);
      await expectGone(shop);
    }),
  );

  test(
    'that failed while the runner was lost gets no second chance from the next run',
    inShop({}, async (shop) => {
      const { said, die } = begin(shop, { checks }, withFile());
      await said(JOB_RUNNING);
      await die();
      await end(shop, 1);

      await expectBack(shop, await shop.release({ checks }, withFile()), 'exited with code 1');
      expect(of(shop.cluster.calls, 'create', 'jobs')).toHaveLength(1);
    }),
  );

  test(
    'is asked for by a job that resumes, which is refused without it',
    inShop({}, async (shop) => {
      const first = begin(shop, { checks, weights: '20, 50', until: '20' }, withFile());
      await end(shop, 0);
      await end(shop, 0);
      expectStatus(await first.ended, 'paused', 'paused', 0);

      const refused = await give(shop, 'resume');
      expectStatus(refused, 'rejected', 'command-refused', 1);
      expect(refused.outputs['reason']).toContain('the same `checks`');
      const second = begin(shop, { command: 'resume', checks }, withFile());
      await end(shop, 0);
      expect((await second.ended).outputs['status']).toBe('promoted');
    }),
  );

  test(
    'stands in the plan, which runs nothing',
    inShop({}, async (shop) => {
      const { summary, stdout } = await shop.release(
        { checks, command: 'plan' },
        withFile(JOB.replace('service}', 'servce}')),
      );

      expect(summary).toContain('The Job `k8s/smoke.yaml` is started before the canary gets traffic');
      expect(summary).toContain('resources: ["jobs"]');
      expect(stdout).toContain('Did you mean `{{service}}`?');
      expectUntouched(shop);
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
  ])('is refused before any write where %j is %j', (from, to, words) =>
    inShop({}, async (shop) => {
      const release = await shop.release({ checks }, withFile(JOB.replace(from, to)));

      expectRejected(shop, release, 'invalid-config');
      expect(release.stdout).toContain(words);
    })(),
  );

  test(
    'is read from the workspace only, and every wrong path is told at once',
    inShop({}, async (shop) => {
      const release = await shop.release({ checks: '- job: ../a.yaml\n- job: b.yaml' }, withFile());

      expectRejected(shop, release, 'invalid-config');
      expectFinding(release, 'invalid-check', 'error', 'inside the workspace');
      expectFinding(release, 'invalid-check', 'error', '`b.yaml`');
    }),
  );
});
