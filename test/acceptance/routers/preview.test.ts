import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { AT_WEIGHT_50, AWAITING_APPROVAL, STEPS_PASSED } from '../harness/log-lines.ts';
import {
  expectStatus,
  readRouteWeights,
  readSavedState,
  readShopStableImage,
  runCommandJob,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { cloneSpec, expectCleanedUp, GOOD_IMAGE, inShop, type Shop, STABLE_IMAGE } from '../harness/shop.ts';

const PREVIEW_INPUTS = { preview: 'header x-canary=always' } as const;
/** Users get the new version only after a tester has approved the preview. */
const PREVIEW_APPROVAL_INPUTS = {
  ...PREVIEW_INPUTS,
  weights: '',
  interval: '',
  steps: '- { weight: 0, interval: 1s, approval: true }\n- { weight: 50, interval: 10s }\n',
} as const;

const isTesterRequest = ({ service }: { readonly service: string }): boolean => service === 'shop/preview-checkout';

/** Makes the preview pod fail all requests. */
const injectPreviewErrors = (shop: Shop): void =>
  shop.cluster.apply(
    shop.cluster
      .list('v1', 'Pod', 'shop')
      .filter(({ metadata }) => metadata.name.startsWith('preview-'))
      .map((pod) => ({
        ...pod,
        metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, 'farm/error-rate': '1' } },
      })),
  );

const testWithTraffic = (name: string, body: (shop: Shop) => Promise<void>): void =>
  test(
    name,
    inShop({ rps: 200 }, async (shop) => {
      const route = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      await body(shop);
      expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

describe.concurrent('a preview', () => {
  testWithTraffic('serves the new version to testers, and to no user before the first weight', async (shop) => {
    const release = startShopRelease(shop, { ...PREVIEW_APPROVAL_INPUTS, metrics: ERRORS_METRIC });
    await release.waitForLogLine(AWAITING_APPROVAL);
    const stop = shop.traffic.start({ rps: 20, target: 'httproute/preview-checkout' });
    await shop.until('testers', () => shop.traffic.records.filter(isTesterRequest).length > 40);
    stop();
    const before = [...shop.traffic.records];
    expect(readRouteWeights(shop)).toEqual([100, 0]);
    const status = await runCommandJob(shop, 'status');
    await runCommandJob(shop, 'resume');
    const ended = await release.ended;

    expect(new Set(before.filter(isTesterRequest).map(({ version }) => version))).toEqual(new Set(['1.4.2']));
    expect(new Set(before.filter((record) => !isTesterRequest(record)).map(({ version }) => version))).toEqual(
      new Set(['1.4.1']),
    );
    expectStatus(status, 'accepted', 'listed', 0);
    expectStatus(ended, 'promoted', 'completed', 0);
    expect(ended.result.steps.map(({ weight, verdict }) => [weight, verdict])).toEqual([
      [0, 'passed'],
      [50, 'passed'],
    ]);
    expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
  });

  testWithTraffic('by regex shows a curl command that matches, and is kept until another job resumes', async (shop) => {
    const preview = 'header x-user regex (qa|dev)-\\d+';
    const paused = await startShopRelease(shop, { preview, weights: '0, 50', until: '0', metrics: ERRORS_METRIC })
      .ended;

    expectStatus(paused, 'paused', 'paused', 0);
    expect(paused.summary).toContain("curl -L -H 'x-user: qa-0'");
    expect(shop.object('HTTPRoute', 'preview-checkout').spec).toMatchObject({
      rules: [{ backendRefs: [{ name: 'preview-checkout' }] }],
    });
    expectStatus(await runCommandJob(shop, 'resume'), 'promoted', 'completed', 0);
  });

  testWithTraffic('does not count failures of preview requests against the canary', async (shop) => {
    const release = startShopRelease(shop, {
      ...PREVIEW_INPUTS,
      weights: '50',
      interval: '20s',
      metrics: ERRORS_METRIC,
    });
    await release.waitForLogLine(AT_WEIGHT_50);
    injectPreviewErrors(shop);
    const stop = shop.traffic.start({ rps: 200, target: 'httproute/preview-checkout' });
    await release.waitForLogLine(STEPS_PASSED);
    stop();
    const ended = await release.ended;

    const testers = shop.traffic.records.filter(isTesterRequest);
    expect(testers.filter(({ code }) => code === 500).length).toBeGreaterThan(1_000);
    expectStatus(ended, 'promoted', 'completed', 0);
    expect(ended.result.harm.canaryFailures).toBe(0);
  });

  testWithTraffic('a sweep removes the preview of a dead runner', async (shop) => {
    const release = startShopRelease(shop, PREVIEW_APPROVAL_INPUTS);
    await release.waitForLogLine(AWAITING_APPROVAL);
    const killedRun = await release.die();
    expect(killedRun.signal).toBe('SIGKILL');
    expect(readSavedState(shop)?.phase).toBe('progressing');
    const sweep = await runCommandJob(shop, 'sweep', { deployment: '', namespace: 'shop' });

    expectStatus(sweep, 'accepted', 'swept', 0);
    expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
  });
});
