import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { expectFinding } from '../harness/findings.ts';
import {
  cloneSpec,
  expectCleanedUp,
  findPatchedCanaryWeight,
  GOOD_IMAGE,
  inShop,
  type ReleaseRun,
  type Shop,
  STABLE_IMAGE,
} from '../harness/shop.ts';

const CHECKS = `
- /healthz
- path: /api/orders?limit=1
  body: '"orders"'
  within: 2s
`;

const isCanaryPod = (pod: KubeObject): boolean => pod.metadata.name.startsWith('checkout-canary-');

/** Sets the app's responses on its serving port. A response of null means that the pod does not respond. */
const mockAppResponses = (shop: Shop, respond: (pod: KubeObject, path: string) => string | number | null): void => {
  shop.cluster.podPages.unshift((pod, port, path) => (port === 8080 ? respond(pod, path) : null));
};
const getHealthyResponse = (path: string): string | number => (path.startsWith('/api/orders') ? '{"orders":[]}' : 'ok');

const listCanaryCheckPaths = ({ cluster }: Shop): readonly string[] =>
  cluster.calls
    .filter(({ resource, path }) => resource === 'pods/proxy' && path.includes('checkout-canary-'))
    .map(({ path }) => path.replace(/.*\/proxy/, ''));

/** Counts the route patches so far that gave the canary a weight above 0. */
const countTrafficShifts = ({ cluster }: Shop): number =>
  cluster.writes().filter((call) => !call.dryRun && Number(findPatchedCanaryWeight(call) ?? 0) > 0).length;

const expectRolledBack = async (shop: Shop, release: ReleaseRun, reasonPattern: RegExp): Promise<void> => {
  expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'check-failed' });
  expect(release.outputs['reason']).toMatch(reasonPattern);
  expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
    template: { spec: { containers: [{ image: STABLE_IMAGE }] } },
  });
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectCleanedUp(shop);
};

describe.concurrent('the `checks` input', () => {
  test(
    'runs the checks against the canary before it gets traffic, and again at each weight',
    inShop({ rps: 50 }, async (shop) => {
      const shiftsAtEachCheck: number[] = [];
      mockAppResponses(shop, (pod, path) => {
        if (isCanaryPod(pod)) shiftsAtEachCheck.push(countTrafficShifts(shop));
        return getHealthyResponse(path);
      });
      const release = await shop.release({ checks: CHECKS, weights: '20, 50' });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
        template: { spec: { containers: [{ image: GOOD_IMAGE }] } },
      });
      expect(listCanaryCheckPaths(shop)).toEqual([...Array(3)].flatMap(() => ['/healthz', '/api/orders?limit=1']));
      expect(shiftsAtEachCheck).toEqual([0, 0, 1, 1, 2, 2]);
    }),
  );

  test(
    'sends no traffic to a canary that fails a check',
    inShop({ rps: 50 }, async (shop) => {
      mockAppResponses(shop, (pod, path) => (isCanaryPod(pod) && path === '/healthz' ? 500 : getHealthyResponse(path)));
      const route = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      const release = await shop.release({ checks: CHECKS });

      await expectRolledBack(shop, release, /\/healthz: got status 500, expected 200 to 399/);
      expect(countTrafficShifts(shop)).toBe(0);
      expect(shop.traffic.report().versions['1.4.2']).toBeUndefined();
      expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
    }),
  );

  test(
    'rolls back if a check fails only under traffic, and never prints the response body',
    inShop({ rps: 50 }, async (shop) => {
      mockAppResponses(shop, (pod, path) =>
        isCanaryPod(pod) && countTrafficShifts(shop) > 0 && path.startsWith('/api')
          ? 'token=hunter2'
          : getHealthyResponse(path),
      );
      const release = await shop.release({ checks: CHECKS, weights: '20, 50' });

      await expectRolledBack(shop, release, /\/api\/orders\?limit=1: the response body does not contain/);
      expect(`${release.stdout}${release.summary}`).not.toContain('hunter2');
    }),
  );

  test(
    'retries a check while the pod is still warming up',
    inShop({ rps: 50 }, async (shop) => {
      const state = { failures: 2 };
      mockAppResponses(shop, (pod, path) => {
        if (!isCanaryPod(pod) || state.failures === 0) return getHealthyResponse(path);
        state.failures -= 1;
        return 503;
      });
      const release = await shop.release({ checks: '/healthz' });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
    }),
  );

  test(
    '`plan` warns about a check that stable fails too, and writes nothing',
    inShop({ rps: 50 }, async (shop) => {
      mockAppResponses(shop, () => 404);
      const release = await shop.release({ checks: '/helthz', command: 'plan' });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
      expectFinding(release, 'check-fails-on-stable', 'warning', /\/helthz\D+404\D+200\D+399/);
      expect(release.summary).toContain('pods/proxy');
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );

  test(
    "runs the checks against the canary's pods with `route: replicas`",
    inShop({ rps: 50 }, async (shop) => {
      mockAppResponses(shop, (pod, path) => (isCanaryPod(pod) ? 500 : getHealthyResponse(path)));
      const release = await shop.release({ checks: '/healthz', route: 'replicas', weights: '20' });

      await expectRolledBack(shop, release, /\/healthz: got status 500/);
    }),
  );

  test(
    'does not fail a check because the API server is temporarily unavailable',
    inShop({ rps: 50 }, async (shop) => {
      mockAppResponses(shop, (_pod, path) => getHealthyResponse(path));
      const isCanaryProxyPath = (path: string): boolean =>
        path.includes('/pods/checkout-canary-') && path.includes('/proxy');
      const fault = { until: 0 };
      shop.cluster.faults.push({
        matches: ({ path }) => {
          if (isCanaryProxyPath(path) && fault.until === 0) fault.until = Date.now() + 8_000;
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
