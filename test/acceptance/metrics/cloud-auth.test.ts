import { expect, test } from 'vitest';
import {
  AWS_ROLE_ARN,
  buildJwt,
  buildOidcEnv,
  createMockCloudAuth,
  GOOGLE_IDENTITY_PROVIDER,
} from '../../sandbox/clouds.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { startMockServerForTest } from '../harness/serve.ts';
import { BAD_IMAGE, expectRejected, inShop, type Shop } from '../harness/shop.ts';

const metrics = `
- name: errors
  requests: http_requests_total{pod=~"{{pods}}"}
  failures: http_requests_total{pod=~"{{pods}}", code=~"5.."}
`;

/** Serves the shop's Prometheus behind a cloud login whose tokens expire after `tokenLifetimeMs`. */
const servePrometheusBehindLogin = async (shop: Shop, login: string, tokenLifetimeMs?: number) => {
  const clouds = createMockCloudAuth(Date.now, tokenLifetimeMs);
  const origin = await startMockServerForTest(async (request) => {
    const authResponse = clouds.answer(request) ?? (clouds.admits(request) ? null : ([401, ''] as const));
    return (
      authResponse ?? [
        200,
        await (await fetch(`${shop.prometheus.url}${request.url.pathname}${request.url.search}`)).text(),
      ]
    );
  });
  const inputs = { metrics, scrape: 'off', prometheus: origin, 'prometheus-login': `${login} endpoint=${origin}` };
  return { clouds, inputs, env: buildOidcEnv(origin) };
};

test(
  'renews cloud tokens that expire during a release, and masks each of them',
  inShop({ rps: 20 }, async (shop) => {
    const { clouds, inputs, env } = await servePrometheusBehindLogin(
      shop,
      `google provider=${GOOGLE_IDENTITY_PROVIDER}`,
      15_000,
    );
    const release = await shop.release({ ...inputs, interval: '30s', 'no-data-timeout': '10s' }, { env });

    expectStatus(release, 'promoted', 'completed', 0);
    expect(clouds.issued.size).toBeGreaterThan(6);
    for (const secret of clouds.issued.keys()) expect(release.stdout).toContain(`::add-mask::${secret}`);
  }),
);

test(
  'rejects a release without `id-token: write`, and rolls back a bad one with it',
  inShop({ rps: 20 }, async (shop) => {
    const { inputs, env } = await servePrometheusBehindLogin(shop, `aws role=${AWS_ROLE_ARN} region=eu-west-1`);
    const badInputs = { ...inputs, image: BAD_IMAGE, interval: '30s' };
    const rejectedRelease = await shop.release(badInputs);

    expectRejected(shop, rejectedRelease, 'metrics-unreachable');
    expect(rejectedRelease.stdout).toContain('id-token: write');
    expectStatus(await shop.release(badInputs, { env }), 'rolled-back', 'metric-failed', 1);
  }),
);

test(
  'rejects metrics credentials that expire before the planned end, and warns if they might',
  inShop({ rps: 20 }, async (shop) => {
    const env = {
      AWS_ACCESS_KEY_ID: 'id-of-job',
      AWS_SECRET_ACCESS_KEY: 'key-of-job',
      AWS_SESSION_TOKEN: 'session-of-job',
    };
    const header = `Authorization: Bearer ${buildJwt({ exp: Date.now() / 1000 + 1_800 })}`;
    const login = `aws region=eu-west-1 expires=${new Date(Date.now() + 1_800_000).toISOString()}`;
    for (const credentials of [{ 'prometheus-login': login }, { 'prometheus-headers': header }]) {
      const inputs = { ...credentials, metrics, scrape: 'off' };
      expectRejected(shop, await shop.release({ ...inputs, interval: '70m' }, { env }), 'credentials-expire');

      const shortPlan = await shop.release({ ...inputs, interval: '5m', command: 'plan' }, { env });
      expect(shortPlan.outputs['status']).toBe('planned');
      expectFinding(shortPlan, 'provider-credentials-expiry', 'warning');
    }
  }),
);
