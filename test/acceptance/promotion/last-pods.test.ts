// Promotions in which one of eight updated pods does not become ready.

import { describe, expect, test } from 'vitest';
import { patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { buildCommandInputs, buildNumberedRun, LONG_TIMEOUT, NEXT_IMAGE, waitMs } from '../harness/lifecycle.ts';
import { PAST_POINT_OF_NO_RETURN } from '../harness/log-lines.ts';
import { expectStatus, readRouteWeights } from '../harness/rollout-control.ts';
import { GOOD_IMAGE, inShop, onFirstMatchingLine, type ReleaseRun, type Shop, STABLE_IMAGE } from '../harness/shop.ts';
import { inWholeReleaseShop } from '../harness/whole-release-shop.ts';

const EIGHT_PODS = { app: { replicas: 8 }, prometheus: { scrapeIntervalMs: 3_000 } } as const;
const INPUTS = { 'ready-timeout': '20s' } as const;
const STUCK_CREATING = { 'sandbox/start-delay': '3600s' };
const FAILING_PROBE = { 'farm/ready': 'false' };

/** Annotates the eighth new pod of an app before the kubelet sees it. */
const annotateLastPod = ({ cluster }: Shop, app: string, annotations: Record<string, string>) => {
  const { listeners } = cluster.context.store;
  const controllers = [...listeners];
  let newPods = 0;
  listeners.clear();
  listeners.add(({ type, object: { kind, metadata } }) => {
    if (type === 'ADDED' && kind === 'Pod' && metadata.labels?.['app'] === app && ++newPods === 8)
      metadata.annotations = { ...metadata.annotations, ...annotations };
  });
  for (const listener of controllers) listeners.add(listener);
};

const deployWithStuckPod = async (shop: Shop) => {
  annotateLastPod(shop, 'checkout', STUCK_CREATING);
  const stable = JSON.stringify(shop.object('Deployment', 'checkout'));
  shop.cluster.apply([JSON.parse(stable.replaceAll(STABLE_IMAGE, GOOD_IMAGE))]);
  await waitMs(10_000);
};

const listPodWarnings = ({ result }: ReleaseRun) =>
  result.warnings.filter((text) => text.includes('ContainerCreating'));

describe("stable's last pod", () => {
  test(
    'is given up on with a warning if the cluster does not start it',
    inShop(EIGHT_PODS, async (shop) => {
      annotateLastPod(shop, 'checkout', STUCK_CREATING);
      const release = await shop.release(INPUTS, LONG_TIMEOUT);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(listPodWarnings(release)).toEqual([expect.stringContaining('7 of 8')]);
    }),
  );

  test(
    'is waited for at the end of an update that took longer than `ready-timeout`',
    inShop(EIGHT_PODS, async (shop) => {
      const strategy = { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } };
      patchClusterObject(shop.cluster, shop.object('Deployment', 'checkout'), { spec: { strategy } });
      shop.cluster.pace.startDelayMs = 10_000;
      const release = await shop.release(INPUTS, LONG_TIMEOUT);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(listPodWarnings(release)).toEqual([]);
    }),
  );

  test(
    'halts the promotion if it fails its readiness probe',
    inShop(EIGHT_PODS, async (shop) => {
      annotateLastPod(shop, 'checkout', FAILING_PROBE);

      expectStatus(await shop.release(INPUTS, LONG_TIMEOUT), 'halted', 'promote-failed', 1);
      expect(readRouteWeights(shop)).toEqual([0, 100]);
    }),
  );

  test(
    'does not hide that the other pods run another build',
    inShop(EIGHT_PODS, async (shop) => {
      annotateLastPod(shop, 'checkout', STUCK_CREATING);
      const onLine = onFirstMatchingLine(PAST_POINT_OF_NO_RETURN, () =>
        shop.cluster.movedImages.set(GOOD_IMAGE, 'another build'),
      );

      expectStatus(await shop.release(INPUTS, { ...LONG_TIMEOUT, onLine }), 'halted', 'image-moved', 1);
    }),
  );

  test.for([
    ['resume', 'promoted', 1],
    ['abort', 'halted', 0],
  ] as const)("is missing after the user's own deploy step, so %s ends as %s", ([command, status, warnings]) =>
    inShop(EIGHT_PODS, async (shop) => {
      await shop.release({ ...INPUTS, until: 'promotion' }, LONG_TIMEOUT);
      await deployWithStuckPod(shop);
      const job = await shop.release(buildCommandInputs(command), LONG_TIMEOUT);

      expect(job.outputs['status'], job.stdout).toBe(status);
      expect(listPodWarnings(job)).toHaveLength(warnings);
    })(),
  );

  test(
    'does not block the next release after a deploy step that came late',
    inShop(EIGHT_PODS, async (shop) => {
      await shop.release({ ...INPUTS, until: 'promotion' }, buildNumberedRun(42));
      const resumed = await shop.release(buildCommandInputs('resume'), buildNumberedRun(42));
      expectStatus(resumed, 'halted', 'stable-not-updated', 1);
      await deployWithStuckPod(shop);
      const next = await shop.release({ ...INPUTS, image: NEXT_IMAGE, until: 'promotion' }, buildNumberedRun(43));

      expectStatus(next, 'paused', 'paused', 0);
    }),
  );
});

test.for([
  ['is not started by the cluster', STUCK_CREATING, 'completed'],
  ['fails its readiness probe', FAILING_PROBE, 'release-incomplete'],
] as const)("a worker's last pod that %s decides the reason code", ([, annotations, code]) =>
  inWholeReleaseShop('followers', async (shop) => {
    patchClusterObject(shop.cluster, shop.object('Deployment', 'worker'), { spec: { replicas: 8 } });
    await shop.ready('shop', 'worker');
    annotateLastPod(shop, 'worker', annotations);
    const release = await shop.deploy(GOOD_IMAGE, INPUTS);

    expect(release.outputs['reason-code'], release.stdout).toBe(code);
    expect([release.result.reason, ...release.result.warnings]).toContainEqual(expect.stringContaining('7 ready'));
  }),
);
