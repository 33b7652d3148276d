import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { expectFinding } from './findings.ts';
import { canaryWeight, expectClean, GOOD, inShop, type Release, type Shop, STABLE, specOf } from './shop.ts';

const CHECKS = `
- /healthz
- path: /api/orders?limit=1
  body: '"orders"'
  within: 2s
`;

const isCanary = (pod: KubeObject): boolean => pod.metadata.name.startsWith('checkout-canary-');

/** What the app answers on the port of its users; null: nothing is heard. */
const answering = (shop: Shop, of: (pod: KubeObject, path: string) => string | number | null): void => {
  shop.cluster.podPages.unshift((pod, port, path) => (port === 8080 ? of(pod, path) : null));
};
const wellAnswered = (path: string): string | number => (path.startsWith('/api/orders') ? '{"orders":[]}' : 'ok');

const asked = ({ cluster }: Shop): readonly string[] =>
  cluster.calls
    .filter(({ resource, path }) => resource === 'pods/proxy' && path.includes('checkout-canary-'))
    .map(({ path }) => path.replace(/.*\/proxy/, ''));

/** Weights above 0 that the route got so far. */
const shifted = ({ cluster }: Shop): number =>
  cluster.writes().filter((call) => !call.dryRun && Number(canaryWeight(call) ?? 0) > 0).length;

const expectRolledBack = async (shop: Shop, release: Release, why: RegExp): Promise<void> => {
  expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'check-failed' });
  expect(release.outputs['reason']).toMatch(why);
  expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
    template: { spec: { containers: [{ image: STABLE }] } },
  });
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectClean(shop);
};

describe.concurrent('the checks of the user', () => {
  test(
    'are asked of the canary before its first user, and again at each weight',
    inShop({ rps: 50 }, async (shop) => {
      const before: number[] = [];
      answering(shop, (pod, path) => {
        if (isCanary(pod)) before.push(shifted(shop));
        return wellAnswered(path);
      });
      const release = await shop.release({ checks: CHECKS, weights: '20, 50' });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
        template: { spec: { containers: [{ image: GOOD }] } },
      });
      expect(asked(shop)).toEqual([...Array(3)].flatMap(() => ['/healthz', '/api/orders?limit=1']));
      expect(before).toEqual([0, 0, 1, 1, 2, 2]);
    }),
  );

  test(
    'keep a canary that fails one from ever getting a user',
    inShop({ rps: 50 }, async (shop) => {
      answering(shop, (pod, path) => (isCanary(pod) && path === '/healthz' ? 500 : wellAnswered(path)));
      const route = specOf(shop.object('HTTPRoute', 'checkout'));
      const release = await shop.release({ checks: CHECKS });

      await expectRolledBack(shop, release, /\/healthz: got status 500, expected 200 to 399/);
      expect(shifted(shop)).toBe(0);
      expect(shop.traffic.report().versions['2.0.0']).toBeUndefined();
      expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
    }),
  );

  test(
    'take the traffic back when one fails only under users, and never show what was answered',
    inShop({ rps: 50 }, async (shop) => {
      answering(shop, (pod, path) =>
        isCanary(pod) && shifted(shop) > 0 && path.startsWith('/api') ? 'token=hunter2' : wellAnswered(path),
      );
      const release = await shop.release({ checks: CHECKS, weights: '20, 50' });

      await expectRolledBack(shop, release, /\/api\/orders\?limit=1: the response body does not contain/);
      expect(`${release.stdout}${release.summary}`).not.toContain('hunter2');
    }),
  );

  test(
    'are asked again where a pod is only slow to begin',
    inShop({ rps: 50 }, async (shop) => {
      const state = { failures: 2 };
      answering(shop, (pod, path) => {
        if (!isCanary(pod) || state.failures === 0) return wellAnswered(path);
        state.failures -= 1;
        return 503;
      });
      const release = await shop.release({ checks: '/healthz' });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
    }),
  );

  test(
    'that stable fails as well are told before anything is written',
    inShop({ rps: 50 }, async (shop) => {
      answering(shop, () => 404);
      const release = await shop.release({ checks: '/helthz', command: 'plan' });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
      expectFinding(release, 'check-fails-on-stable', 'warning', /\/helthz\D+404\D+200\D+399/);
      expect(release.summary).toContain('pods/proxy');
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );

  test(
    'are asked of the new pods where the number of pods is the weight',
    inShop({ rps: 50 }, async (shop) => {
      answering(shop, (pod, path) => (isCanary(pod) ? 500 : wellAnswered(path)));
      const release = await shop.release({ checks: '/healthz', route: 'replicas', weights: '20' });

      await expectRolledBack(shop, release, /\/healthz: got status 500/);
    }),
  );

  test(
    'wait for an API server that is away, which says nothing about the canary',
    inShop({ rps: 50 }, async (shop) => {
      answering(shop, (_pod, path) => wellAnswered(path));
      const isOfCanary = (path: string): boolean => path.includes('/pods/checkout-canary-') && path.includes('/proxy');
      const fault = { until: 0 };
      shop.cluster.faults.push({
        matches: ({ path }) => {
          if (isOfCanary(path) && fault.until === 0) fault.until = Date.now() + 8_000;
          return Date.now() < fault.until;
        },
        answer: { kind: 'status', code: 503, reason: 'ServiceUnavailable', message: 'by order of the test' },
      });
      const release = await shop.release({ checks: '/healthz' });

      expect(fault.until).toBeGreaterThan(0);
      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
    }),
  );
});
