import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { buildPullRequestEvent } from '../../../sandbox/github/events.ts';
import { ERRORS_METRIC } from '../../../sandbox/shop.ts';
import type { ReleaseRun, Shop } from '../../harness/shop.ts';
import { cloneSpec, expectClusterUntouched, GOOD_IMAGE, HEAD_SHA, openShop, STABLE_IMAGE } from '../../harness/shop.ts';

describe('`command: plan`', { meta: { sharesSandbox: true } }, () => {
  let shop: Shop;
  let release: ReleaseRun;
  let before: readonly unknown[];

  const snapshotObjects = (): readonly unknown[] => [
    shop.object('Deployment', 'checkout').metadata.resourceVersion,
    cloneSpec(shop.object('Deployment', 'checkout')),
    cloneSpec(shop.object('HTTPRoute', 'checkout')),
  ];

  beforeAll(async () => {
    shop = await openShop({ rps: 100, github: { pulls: [{ number: 7, headSha: HEAD_SHA }] } });
    before = snapshotObjects();
    release = await shop.release(
      { command: 'plan', weights: '5, 20, 50', interval: '30s', metrics: ERRORS_METRIC, 'commit-status': 'auto' },
      { event: buildPullRequestEvent({ number: 7, headSha: HEAD_SHA }) },
    );
  });

  afterAll(() => shop.stop());

  test('`plan` writes nothing and succeeds', () => {
    expect(release.outputs).toMatchObject({ status: 'planned', 'reason-code': 'planned', 'steps-completed': '0' });
    expect(release.code).toBe(0);
    expectClusterUntouched(shop);
    expect(snapshotObjects()).toEqual(before);
  });

  test('`plan` sends every write of a release as a server-side dry run', () => {
    const dryRuns = shop.cluster.calls.filter(({ dryRun }) => dryRun);

    expect(new Set(dryRuns.map(({ verb, resource }) => `${verb} ${resource}`))).toEqual(
      new Set([
        'create configmaps',
        'create leases',
        'create services',
        'create deployments',
        'create pods',
        'patch httproutes',
        'patch deployments',
      ]),
    );
    expect(dryRuns.filter(({ code }) => code >= 300)).toEqual([]);
  });

  test('`plan` reports the steps, their duration and the peak number of pods', () => {
    expect(release.summary).toMatch(/\| 1 \| 5% \| 30s \| 1 \|/);
    expect(release.summary).toMatch(/\| 3 \| 50% \| 30s \| 2 \|/);
    expect(release.summary).toMatch(/3 steps, at least 1m\d+s/);
    expect(release.summary).toMatch(/up to \d canary and stable pods at a time/);
  });

  test('`plan` lists every object and field that the release would change', () => {
    for (const text of [
      '`Deployment shop/checkout-canary` | create',
      '`Service shop/checkout-canary` | create',
      '`HTTPRoute shop/checkout` | patch',
      '`Deployment shop/checkout` | patch',
      '`spec.rules[0].backendRefs[checkout].weight`',
      '`spec.template.spec.containers[0].image`',
    ])
      expect(release.summary).toContain(text);
  });

  test('`plan` prints the Role that a release needs', () => {
    expect(release.summary).toContain('kind: Role');
    expect(release.summary).toContain('["leases"], verbs: [get, create, patch, delete]');
  });

  test('`plan` outputs a `result` with the images and the route, but no steps', () => {
    expect(release.result).toMatchObject({
      schemaVersion: 1,
      status: 'planned',
      rollout: { routes: ['httproute/checkout'], fromImages: [STABLE_IMAGE], toImages: [GOOD_IMAGE], startedAt: null },
      steps: [],
    });
  });

  test('`plan` sets no commit status', () => {
    expect(shop.github.statuses).toEqual([]);
  });
});
