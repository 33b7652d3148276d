import { expect, test } from 'vitest';
import { createClouds, jwtOf, oidcVariables, PROVIDER, ROLE } from '../sandbox/clouds.ts';
import { expectFinding } from './findings.ts';
import { serve } from './serve.ts';
import { BAD, expectRejected, inShop, type Shop } from './shop.ts';
import { expectStatus } from './steering.ts';

const metrics = `
- name: errors
  requests: http_requests_total{pod=~"{{pods}}"}
  failures: http_requests_total{pod=~"{{pods}}", code=~"5.."}
`;

/** The shop's Prometheus behind a login whose tokens last so long. */
const guarded = async (shop: Shop, login: string, lastsMs?: number) => {
  const clouds = createClouds(Date.now, lastsMs);
  const origin = await serve(async (request) => {
    const own = clouds.answer(request) ?? (clouds.admits(request) ? null : ([401, ''] as const));
    return (
      own ?? [200, await (await fetch(`${shop.prometheus.url}${request.url.pathname}${request.url.search}`)).text()]
    );
  });
  const inputs = { metrics, scrape: 'off', prometheus: origin, 'prometheus-login': `${login} endpoint=${origin}` };
  return { clouds, inputs, env: oidcVariables(origin) };
};

test(
  'a release that outlasts its tokens is promoted, and each of them is masked',
  inShop({ rps: 20 }, async (shop) => {
    const { clouds, inputs, env } = await guarded(shop, `google provider=${PROVIDER}`, 15_000);
    const release = await shop.release({ ...inputs, interval: '30s', 'no-data-timeout': '10s' }, { env });

    expectStatus(release, 'promoted', 'completed', 0);
    expect(clouds.issued.size).toBeGreaterThan(6);
    for (const secret of clouds.issued.keys()) expect(release.stdout).toContain(`::add-mask::${secret}`);
  }),
);

test(
  'a bad release is refused without `id-token: write`, and rolled back with it',
  inShop({ rps: 20 }, async (shop) => {
    const { inputs, env } = await guarded(shop, `aws role=${ROLE} region=eu-west-1`);
    const bad = { ...inputs, image: BAD, interval: '30s' };
    const refused = await shop.release(bad);

    expectRejected(shop, refused, 'metrics-unreachable');
    expect(refused.stdout).toContain('id-token: write');
    expectStatus(await shop.release(bad, { env }), 'rolled-back', 'metric-failed', 1);
  }),
);

test(
  'credentials that end before the plan does are refused, and others that may are warned of',
  inShop({ rps: 20 }, async (shop) => {
    const env = {
      AWS_ACCESS_KEY_ID: 'id-of-job',
      AWS_SECRET_ACCESS_KEY: 'key-of-job',
      AWS_SESSION_TOKEN: 'session-of-job',
    };
    const header = `Authorization: Bearer ${jwtOf({ exp: Date.now() / 1000 + 1_800 })}`;
    const login = `aws region=eu-west-1 expires=${new Date(Date.now() + 1_800_000).toISOString()}`;
    for (const given of [{ 'prometheus-login': login }, { 'prometheus-headers': header }]) {
      const inputs = { ...given, metrics, scrape: 'off' };
      expectRejected(shop, await shop.release({ ...inputs, interval: '70m' }, { env }), 'credentials-expire');

      const short = await shop.release({ ...inputs, interval: '5m', command: 'plan' }, { env });
      expect(short.outputs['status']).toBe('planned');
      expectFinding(short, 'provider-credentials-expiry', 'warning');
    }
  }),
);
