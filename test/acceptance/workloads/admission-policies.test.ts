// Releases on a cluster whose admission webhooks demand labels, or rewrite images.

import { describe, expect, test } from 'vitest';
import { type KubeObject, type PodTemplate, viewSpec } from '../../sandbox/cluster/objects.ts';
import { ApiError } from '../../sandbox/cluster/status.ts';
import { patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { buildRoutedService } from '../../sandbox/manifests.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { expectCleanedUp, expectRejected, GOOD_IMAGE, inShop, type Shop } from '../harness/shop.ts';
import { inTeam } from '../harness/team.ts';
import { setUpWatchdogAccount } from '../harness/watchdog-account.ts';

const deny = (text: string): never => {
  const message = `admission webhook "policy.example" denied the request: ${text}`;
  throw new ApiError({ code: 403, reason: 'Forbidden', message });
};

/** Demands these labels of some kinds, and returns the objects that are admitted. */
const demandLabels = (shop: Shop, kinds: readonly string[], keys: readonly string[]): readonly KubeObject[] => {
  const admitted: KubeObject[] = [];
  shop.cluster.context.store.webhooks.add((object) => {
    if (kinds.includes(object.kind) && !keys.every((key) => object.metadata.labels?.[key])) deny('a label is missing');
    admitted.push(object);
    return object;
  });
  return admitted;
};

describe('a policy that demands labels', () => {
  test(
    "gets stable's labels on the state, the lock and the history",
    inShop({}, async (shop) => {
      patchClusterObject(shop.cluster, shop.object('Deployment', 'checkout'), { metadata: { labels: { team: 'a' } } });
      const admitted = demandLabels(shop, ['ConfigMap', 'Lease'], ['team']);

      expectStatus(await shop.release(), 'promoted', 'completed', 0);
      const labelled = admitted.filter(({ kind }) => kind === 'ConfigMap' || kind === 'Lease');
      expect(new Set(labelled.map(({ kind, metadata }) => `${kind} ${metadata.name}`))).toEqual(
        new Set([
          'ConfigMap canary-rollout-checkout',
          'Lease canary-rollout-checkout',
          'ConfigMap canary-history-checkout',
        ]),
      );
      await expectCleanedUp(shop);
    }),
  );

  test(
    "gets them on the watchdog's pod, which stable's Service still does not select",
    inShop({}, async (shop) => {
      const admitted = demandLabels(shop, ['Pod'], ['app']);

      expectStatus(await shop.release(setUpWatchdogAccount(shop)), 'promoted', 'completed', 0);
      const job = admitted.findLast(({ kind }) => kind === 'Job') as KubeObject;
      expect(viewSpec<{ template: PodTemplate }>(job).template.metadata?.labels).toMatchObject({
        app: 'canary-rollout',
      });
    }),
  );

  test(
    'gets them on a history that is older than the policy',
    inShop({}, async (shop) => {
      patchClusterObject(shop.cluster, shop.object('Deployment', 'checkout'), { metadata: { labels: { team: 'a' } } });
      await shop.release();
      demandLabels(shop, ['ConfigMap'], ['team']);

      expectStatus(await shop.release({ image: `${GOOD_IMAGE}-2` }), 'promoted', 'completed', 0);
      expect(Object.keys(shop.object('ConfigMap', 'canary-history-checkout')['data'] as object)).toHaveLength(2);
    }),
  );

  test('gets them in a first release, from the Deployment that it creates', () =>
    inTeam(
      { tool: 'apply', inputs: { deployment: 'web' }, installed: buildRoutedService('api', '1') },
      async (team) => {
        demandLabels(team, ['ConfigMap', 'Lease'], ['app']);

        expect((await team.deploy(buildRoutedService('web', '1'))).code).toBe(0);
        expect(team.readTags('web')).toEqual(['1']);
      },
    ));

  test.for(['run', 'plan'])('rejects `%s` before any write if stable lacks the label too', (command) =>
    inShop({}, async (shop) => {
      demandLabels(shop, ['ConfigMap'], ['cost-centre']);

      expectRejected(shop, await shop.release({ command }), 'refused-by-cluster');
    })(),
  );
});

describe('a webhook that rewrites images', () => {
  const rewriteImages = (shop: Shop, rewrite: (image: string) => string): void => {
    shop.cluster.context.store.webhooks.add((object) =>
      JSON.parse(JSON.stringify(object), (key, value) =>
        key === 'image' && value.includes('1.4.2') ? rewrite(value) : value,
      ),
    );
  };
  const pin = (image: string) => (image.includes('@') ? image : `${image}@sha256:${'a'.repeat(64)}`);
  const mirror = (image: string) => image.replace(/^[^/]+/, 'mirror.example');

  test.for([
    ['pins them', pin],
    ['mirrors them', mirror],
  ] as const)('and %s has its image released, and the next run changes nothing', ([, rewrite]) =>
    inShop({}, async (shop) => {
      if (rewrite === mirror)
        shop.skipAuditCheck('version and weight', 'the record does not show what a webhook rewrote');
      rewriteImages(shop, rewrite);
      const release = await shop.release();

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.result.rollout).toMatchObject({ toImages: [rewrite(GOOD_IMAGE)] });
      expect((await shop.release()).outputs['status']).toBe('unchanged');
    })(),
  );

  test(
    'does not keep a later job from continuing the same release',
    inShop({}, async (shop) => {
      rewriteImages(shop, pin);
      const first = await shop.release({ weights: '20, 50', until: '20' });
      const second = await shop.release({ weights: '20, 50' });

      expectStatus(second, 'promoted', 'completed', 0);
      expect(second.result.rollout?.id).toBe(first.result.rollout?.id);
    }),
  );

  test(
    'rejects the release if it changes its own result again',
    inShop({}, async (shop) => {
      rewriteImages(shop, (image) => `mirror.example/${image}`);

      expectRejected(shop, await shop.release(), 'refused-by-cluster');
    }),
  );
});
