import { pathToFileURL } from 'node:url';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { pullRequestEvent } from '../sandbox/github/events.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { anyCredential, anyMangle, leakFinder, mangled } from '../unit/config/leaks.ts';
import { HEAD, type Inputs, inShop, type Release, type Shop } from './shop.ts';

const SEED = 20_261_218;
const GUARD = pathToFileURL(`${import.meta.dirname}/only-sandbox.mjs`).href;
const ON_PULL_REQUEST = { github: { pulls: [{ number: 7, headSha: HEAD }] } };
const REPORTED = { comment: 'true', 'commit-status': 'true' };

const portOf = (url: string): string => new URL(url).port;

/** On a pull request, with every report there is, and without a way to anywhere else. */
const releaseIn = (shop: Shop, inputs: Inputs): Promise<Release> => {
  const ports = [shop.cluster.url, shop.prometheus.url, shop.github.serverUrl].map(portOf).join();
  const env = { NODE_OPTIONS: `--import=${GUARD}`, SANDBOX_PORTS: ports, RUNNER_DEBUG: '1' };
  const event = pullRequestEvent({ number: 7, headSha: HEAD });
  return shop.release({ ...REPORTED, ...inputs }, { env: { KUBECONFIG: shop.kubeconfigPath, ...env }, event });
};

/** All that left the process, but for masks and for headers, where credentials belong. */
const leftBehind = (shop: Shop, release: Release): string =>
  [
    release.everything,
    JSON.stringify([release.state, release.exported]),
    JSON.stringify(shop.github.requests),
    JSON.stringify(shop.prometheus.requests.map(({ path, query }) => [path, query])),
    JSON.stringify(shop.cluster.calls.map(({ path, body }) => [path, body])),
  ].join('\n');

/** What people mean to write, by the input that it belongs into. */
const wholes = (shop: Shop): Readonly<Record<string, (secret: string) => string>> => ({
  // So much behind the host that a cut address never names another one.
  prometheus: (secret) => `${shop.prometheus.url.replace('//', () => `//reader:${secret}@`)}/${'prefix/'.repeat(12)}`,
  'prometheus-headers': (secret) => `X-Scope-OrgID: shop\nAuthorization: Bearer ${secret}`,
  'prometheus-ca': (secret) => `-----BEGIN PRIVATE KEY-----\n${secret}\n-----END PRIVATE KEY-----`,
  'github-token': (secret) => secret,
  kubeconfig: (secret) => JSON.stringify(JSON.parse(shop.cluster.kubeconfig(secret)), null, 2),
});

const NAMES = ['prometheus', 'prometheus-headers', 'prometheus-ca', 'github-token', 'kubeconfig'];
const CASES_OF_EACH = 5;
/** Where any text is taken, or refused late. */
const PLACES = ['context', 'deployment', 'namespace', 'image', 'config', 'manifest', 'service', 'scrape', 'unknown'];

/** `place`: the input that it is put into; null: its own. */
const anyCase = fc.record({
  secret: anyCredential,
  how: anyMangle,
  place: fc.option(fc.constantFrom(...PLACES), { freq: 2 }),
});

describe.concurrent('a credential', () => {
  test.each(NAMES)(`of %s leaves the process nowhere, however and wherever it was written (seed ${SEED})`, (name) =>
    inShop(ON_PULL_REQUEST, async (shop) => {
      for (const { secret, how, place } of fc.sample(anyCase, { seed: SEED + name.length, numRuns: CASES_OF_EACH })) {
        const value = mangled(how, wholes(shop)[name]?.(secret) ?? '', name);
        const release = await releaseIn(shop, { command: 'plan', metrics: ERRORS_METRIC, [place ?? name]: value });

        expect(release.stdout).not.toContain('not the sandbox');
        const found = leakFinder([secret])(leftBehind(shop, release));
        expect({ name, how, place, value, found }).toMatchObject({ found: null });
      }
    })(),
  );

  test(
    'that is right leaves nothing behind in cluster, reports and state after a whole release',
    inShop({ ...ON_PULL_REQUEST, rps: 100 }, async (shop) => {
      const [header = '', parameter = ''] = fc.sample(anyCredential, { seed: SEED, numRuns: 2 });
      const release = await releaseIn(shop, {
        metrics: ERRORS_METRIC,
        kubeconfig: shop.cluster.kubeconfig(),
        prometheus: `${shop.prometheus.url}?partial_response=false&token=${encodeURIComponent(parameter)}`,
        'prometheus-headers': `Authorization: Bearer ${header}`,
      });

      expect(release.outputs['status']).toBe('promoted');
      expect(shop.github.comments).toHaveLength(1);
      expect(leakFinder([shop.cluster.adminToken, header, parameter])(leftBehind(shop, release))).toBeNull();
    }),
  );
});
