import { pathToFileURL } from 'node:url';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { buildPullRequestEvent } from '../../sandbox/github/events.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { anyCredential, anyMangling, applyMangling, createLeakFinder } from '../../unit/config/leaks.ts';
import { HEAD_SHA, inShop, type ReleaseRun, type Shop, type StepInputs } from '../harness/shop.ts';

const SEED = 20_261_218;
const NETWORK_GUARD_URL = pathToFileURL(`${import.meta.dirname}/../harness/only-sandbox.mjs`).href;
const ON_PULL_REQUEST = { github: { pulls: [{ number: 7, headSha: HEAD_SHA }] } };
const REPORTING_INPUTS = { comment: 'true', 'commit-status': 'true' };

const getPort = (url: string): string => new URL(url).port;

/** Runs a release on a pull request with all reports enabled. The process can connect only to the sandbox. */
const runIsolatedRelease = (shop: Shop, inputs: StepInputs): Promise<ReleaseRun> => {
  const ports = [shop.cluster.url, shop.prometheus.url, shop.github.serverUrl].map(getPort).join();
  const env = { NODE_OPTIONS: `--import=${NETWORK_GUARD_URL}`, SANDBOX_PORTS: ports, RUNNER_DEBUG: '1' };
  const event = buildPullRequestEvent({ number: 7, headSha: HEAD_SHA });
  return shop.release({ ...REPORTING_INPUTS, ...inputs }, { env: { KUBECONFIG: shop.kubeconfigPath, ...env }, event });
};

/** Returns all text that left the process, except mask commands and headers, where credentials belong. */
const collectOutgoingText = (shop: Shop, release: ReleaseRun): string =>
  [
    release.everything,
    JSON.stringify([release.state, release.exported]),
    JSON.stringify(shop.github.requests),
    JSON.stringify(shop.prometheus.requests.map(({ path, query }) => [path, query])),
    JSON.stringify(shop.cluster.calls.map(({ path, body }) => [path, body])),
  ].join('\n');

/** For each credential input, builds the well-formed value that a user intends to write. */
const buildCredentialFormatters = (shop: Shop): Readonly<Record<string, (secret: string) => string>> => ({
  // The path is so long that a truncated URL never names another host.
  prometheus: (secret) => `${shop.prometheus.url.replace('//', () => `//reader:${secret}@`)}/${'prefix/'.repeat(12)}`,
  'prometheus-headers': (secret) => `X-Scope-OrgID: shop\nAuthorization: Bearer ${secret}`,
  'prometheus-ca': (secret) => `-----BEGIN PRIVATE KEY-----\n${secret}\n-----END PRIVATE KEY-----`,
  'github-token': (secret) => secret,
  kubeconfig: (secret) => JSON.stringify(JSON.parse(shop.cluster.kubeconfig(secret)), null, 2),
});

const CREDENTIAL_INPUTS = ['prometheus', 'prometheus-headers', 'prometheus-ca', 'github-token', 'kubeconfig'];
const CASES_PER_INPUT = 5;
/** These inputs accept any text, or validate it late. */
const MISPLACEMENT_INPUTS = [
  'context',
  'deployment',
  'namespace',
  'image',
  'config',
  'manifest',
  'service',
  'scrape',
  'unknown',
];

/** `place` is the input that receives the credential by mistake, or null for the credential's own input. */
const anyCase = fc.record({
  secret: anyCredential,
  how: anyMangling,
  place: fc.option(fc.constantFrom(...MISPLACEMENT_INPUTS), { freq: 2 }),
});

describe.concurrent('a credential', () => {
  test.each(CREDENTIAL_INPUTS)(
    `never leaks a credential meant for %s, even if it is malformed or misplaced (seed ${SEED})`,
    (name) =>
      inShop(ON_PULL_REQUEST, async (shop) => {
        for (const { secret, how, place } of await fc.sample(anyCase, {
          seed: SEED + name.length,
          numRuns: CASES_PER_INPUT,
        })) {
          const value = applyMangling(how, buildCredentialFormatters(shop)[name]?.(secret) ?? '', name);
          const release = await runIsolatedRelease(shop, {
            command: 'plan',
            metrics: ERRORS_METRIC,
            [place ?? name]: value,
          });

          expect(release.stdout).not.toContain('not the sandbox');
          const leak = createLeakFinder([secret])(collectOutgoingText(shop, release));
          expect({ name, how, place, value, found: leak }).toMatchObject({ found: null });
        }
      })(),
  );

  test(
    'leaves no valid credential in the cluster, the reports or the state after a release',
    inShop({ ...ON_PULL_REQUEST, rps: 100 }, async (shop) => {
      const [header = '', parameter = ''] = await fc.sample(anyCredential, { seed: SEED, numRuns: 2 });
      const release = await runIsolatedRelease(shop, {
        metrics: ERRORS_METRIC,
        kubeconfig: shop.cluster.kubeconfig(),
        prometheus: `${shop.prometheus.url}?partial_response=false&token=${encodeURIComponent(parameter)}`,
        'prometheus-headers': `Authorization: Bearer ${header}`,
      });

      expect(release.outputs['status']).toBe('promoted');
      expect(shop.github.comments).toHaveLength(1);
      expect(
        createLeakFinder([shop.cluster.adminToken, header, parameter])(collectOutgoingText(shop, release)),
      ).toBeNull();
    }),
  );
});
