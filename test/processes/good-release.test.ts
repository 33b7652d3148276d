import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { ReleaseRun, Shop } from '../acceptance/harness/shop.ts';
import {
  cloneSpec,
  expectCleanedUp,
  filterApiCalls,
  GOOD_IMAGE,
  getPatchOperations,
  HEAD_SHA,
  listWeightOperations,
  openShop,
  STABLE_IMAGE,
} from '../acceptance/harness/shop.ts';
import type { AuditEntry } from '../sandbox/cluster/requests.ts';
import { buildPullRequestEvent } from '../sandbox/github/events.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';

describe('a good release', () => {
  let shop: Shop;
  let release: ReleaseRun;
  let routeBefore: unknown;

  beforeAll(async () => {
    shop = await openShop({ post: true, rps: 200, github: { pulls: [{ number: 7, headSha: HEAD_SHA }] } });
    routeBefore = cloneSpec(shop.object('HTTPRoute', 'checkout'));
    // A step needs two scrapes of each new canary pod for an observed share.
    release = await shop.release(
      { weights: '20, 50', interval: '3s', metrics: ERRORS_METRIC, comment: 'auto', 'commit-status': 'auto' },
      { event: buildPullRequestEvent({ number: 7, headSha: HEAD_SHA }) },
    );
  });

  afterAll(() => shop.stop());

  test('promotes a good release, and the workflow step succeeds', () => {
    expect(release.outputs).toMatchObject({
      status: 'promoted',
      'reason-code': 'completed',
      'final-weight': '100',
      'steps-completed': '2',
      'failed-metric': '',
    });
    expect([release.code, release.post?.code]).toEqual([0, 0]);
  });

  test('outputs `result` in the documented format', () => {
    const metric = {
      name: 'errors',
      verdict: 'pass',
      canary: 0,
      stable: 0,
      unit: null,
      requests: { canary: expect.any(Number), stable: expect.any(Number) },
      failures: { canary: 0, stable: 0 },
      odds: expect.any(Number),
      explanation: expect.any(String),
    };
    const time = expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/);
    const buildExpectedStep = (weight: number): object => ({
      weight,
      startedAt: time,
      endedAt: time,
      verification: 'V3',
      observedShare: expect.any(Number),
      verdict: 'passed',
      metrics: [metric],
    });

    expect(release.result).toEqual({
      schemaVersion: 1,
      status: 'promoted',
      reasonCode: 'completed',
      reason: 'The new version serves all traffic',
      analysed: true,
      notAnalysedCause: null,
      rollout: {
        id: expect.stringMatching(/^[0-9a-f]{24}$/),
        namespace: 'shop',
        deployment: 'checkout',
        routes: ['httproute/checkout'],
        fromImages: [STABLE_IMAGE],
        toImages: [GOOD_IMAGE],
        startedAt: time,
        finishedAt: time,
      },
      steps: [buildExpectedStep(20), buildExpectedStep(50)],
      harm: { canaryRequests: expect.any(Number), canaryFailures: 0 },
      warnings: [],
      findings: [{ rule: 'interval-short', severity: 'warning', where: '', message: expect.stringContaining('`3s`') }],
    });
  });

  test('loses no user request during a good release', () => {
    const { lost, lostBy, sent } = shop.traffic.report();

    expect(lostBy).toEqual({});
    expect(lost).toBe(0);
    expect(sent).toBeGreaterThan(500);
  });

  test("ends with all traffic on the new version, in the stable Deployment's pods", () => {
    expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
      replicas: 3,
      template: { spec: { containers: [{ image: GOOD_IMAGE }] } },
    });
    expect(shop.traffic.records.slice(-50).map(({ version }) => version)).toEqual(Array(50).fill('1.4.2'));
  });

  test('cleans up after the promotion, and restores the route', async () => {
    expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(routeBefore);
    await expectCleanedUp(shop);
  });

  test('writes nothing until the pre-flight checks have ended', () => {
    const { calls } = shop.cluster;
    const firstWrite = calls.indexOf(shop.cluster.writes()[0] as (typeof calls)[number]);
    const isCheck = ({ dryRun, resource }: (typeof calls)[number]): boolean =>
      dryRun || resource === 'selfsubjectaccessreviews';

    expect(calls.slice(0, firstWrite).filter(isCheck).length).toBeGreaterThan(10);
    // Stable's update is sent as a dry run once more, just before the point of no return.
    expect(calls.slice(firstWrite).filter(isCheck)).toMatchObject([{ resource: 'deployments', name: 'checkout' }]);
  });

  test('takes the lock before it writes anything else', () => {
    expect(shop.cluster.writes()[0]).toMatchObject({ verb: 'create', resource: 'leases', code: 201 });
  });

  test('sets both route weights in a single patch with a `test` precondition', () => {
    const listWeightPaths = (call: AuditEntry): string[] =>
      listWeightOperations(call).map(({ path }) => path.replace(/.*backendRefs/, ''));
    const shifts = filterApiCalls(shop.cluster.calls, 'patch', 'httproutes').filter((call) =>
      listWeightPaths(call).includes('/1/weight'),
    );

    expect(shifts.map(listWeightPaths)).toEqual(Array(5).fill(['/0/weight', '/1/weight']));
    for (const shift of shifts) expect(getPatchOperations(shift)[0]?.op).toBe('test');
  });

  test('annotates the objects that it creates with the workflow run and the commit', () => {
    const runUrl = `${shop.github.serverUrl}/acme/checkout/actions/runs/4711/attempts/1`;
    const createCalls = [
      ...filterApiCalls(shop.cluster.calls, 'create', 'deployments'),
      ...filterApiCalls(shop.cluster.calls, 'create', 'services'),
    ];

    expect(createCalls.map(({ body }) => body)).toHaveLength(2);
    for (const { body } of createCalls)
      expect(body).toMatchObject({
        metadata: {
          labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' },
          annotations: { 'canary-rollout.github.io/run': runUrl, 'canary-rollout.github.io/commit': HEAD_SHA },
        },
      });
  });

  test('keeps one comment on the pull request and edits it', () => {
    const { comments } = shop.github;

    expect(comments).toHaveLength(1);
    expect(comments[0]?.issue).toBe(7);
    expect(comments[0]?.edits).toBeGreaterThanOrEqual(2);
    expect(comments[0]?.body).toContain('🟢 checkout: `1.4.2` serves all traffic');
    expect(release.outputs['comment-url']).toContain(`#issuecomment-${comments[0]?.id}`);
  });

  test('sets a commit status on the head commit, which is pending until the promotion', () => {
    const { statuses } = shop.github;
    const states = statuses.map(({ state }) => state);

    expect(new Set(statuses.map(({ sha, context }) => `${sha} ${context}`)).size).toBe(1);
    expect(statuses[0]?.sha).toBe(HEAD_SHA);
    expect(new Set(states.slice(0, -1))).toEqual(new Set(['pending']));
    expect(states.at(-1)).toBe('success');
  });

  test('writes the same report to the summary and the report file', () => {
    for (const text of [release.summary, release.report]) {
      expect(text).toContain('🟢 checkout: `1.4.2` serves all traffic');
      expect(text).toMatch(/\| ✅ \| 20% \|/);
      expect(text).toMatch(/\| ✅ \| 50% \|/);
    }
  });

  test('groups the log by phase and step', () => {
    const groups = release.shown.filter((line) => line.startsWith('▼ '));

    expect(groups.map((line) => line.slice(2))).toEqual(['Prepare', 'Step 1/2: 20%', 'Step 2/2: 50%', 'Promote']);
  });
});
