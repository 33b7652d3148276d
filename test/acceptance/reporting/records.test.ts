import { describe, expect, test } from 'vitest';
import { sampleEverySecond } from '../../case-sampling.ts';
import { resolveImageId } from '../../sandbox/cluster/behaviour.ts';
import type { GitHubFault } from '../../sandbox/github/index.ts';
import { inKnativeShop, KSVC_INPUTS } from '../harness/ksvc.ts';
import { expectStatus, runCommandJob } from '../harness/rollout-control.ts';
import { GOOD_IMAGE, inShop, type Shop, STABLE_IMAGE } from '../harness/shop.ts';

const RECORD_INPUTS = { 'deployment-record': 'true', environment: 'production', 'cluster-name': 'eu' };

const getImageDigest = (image: string): string | undefined =>
  resolveImageId(image, { moved: new Map(), named: new Map(), gone: new Set() }).split('@')[1];
const listDeploymentRecords = ({ github }: Shop): readonly object[] => [...github.records.values()];

describe.concurrent('the deployment record', () => {
  test(
    'records the old digest after a rollback, and the new one once a later job promotes it',
    inShop({}, async (shop) => {
      await shop.release({ ...RECORD_INPUTS, image: `${GOOD_IMAGE}-crash`, 'ready-timeout': '2s' });
      await shop.release({ ...RECORD_INPUTS, until: '50' });
      expect(listDeploymentRecords(shop)).toMatchObject([{ digest: getImageDigest(STABLE_IMAGE), version: '1.4.1' }]);

      await runCommandJob(shop, 'resume');
      expect(shop.github.requests.filter(({ path }) => path.startsWith('/orgs/acme/'))).toHaveLength(2);
      expect(listDeploymentRecords(shop)).toEqual([
        {
          name: 'registry.example/checkout',
          version: '1.4.2',
          digest: getImageDigest(GOOD_IMAGE),
          status: 'deployed',
          logical_environment: 'production',
          cluster: 'eu',
          deployment_name: 'shop/checkout/checkout',
          github_repository: 'checkout',
        },
      ]);
    }),
  );

  test(
    'sends a deployment record for an unchanged release, but not for `plan` or by default',
    inShop({}, async (shop) => {
      await shop.release({ environment: 'production', image: STABLE_IMAGE });
      await shop.release({ ...RECORD_INPUTS, command: 'plan', image: STABLE_IMAGE });
      expect(listDeploymentRecords(shop)).toEqual([]);

      await shop.release({ ...RECORD_INPUTS, image: STABLE_IMAGE });
      expect(listDeploymentRecords(shop)).toMatchObject([{ digest: getImageDigest(STABLE_IMAGE) }]);
    }),
  );

  test(
    "records a Knative Service's serving revision only if its digest is known",
    inKnativeShop({ rps: 0 }, async (shop) => {
      const { stdout } = await shop.release({ ...KSVC_INPUTS, ...RECORD_INPUTS, weights: '50' });

      expect([listDeploymentRecords(shop), stdout]).toEqual([
        [],
        expect.stringContaining(`no node reports the digest of ${GOOD_IMAGE}`),
      ]);

      await shop.release({
        ...KSVC_INPUTS,
        ...RECORD_INPUTS,
        weights: '50',
        image: `${GOOD_IMAGE}@${getImageDigest(GOOD_IMAGE)}`,
      });
      expect(listDeploymentRecords(shop)).toMatchObject([{ version: '1.4.2', digest: getImageDigest(GOOD_IMAGE) }]);
    }),
  );

  const GITHUB_FAILURES: readonly (readonly [string, GitHubFault['answer']])[] = [
    ['artifact-metadata: write', { kind: 'status', code: 403 }],
    ['rejected the token', { kind: 'status', code: 401 }],
    ['an attestation', { kind: 'status', code: 404 }],
    ['rate limit', { kind: 'status', code: 429 }],
    ['returned 500', { kind: 'status', code: 500 }],
    ['is unreachable', { kind: 'reset' }],
    ['no response within', { kind: 'stall' }],
  ];

  test(
    'names the unsupported Enterprise Server versions if the deployment record API returns 404',
    inShop({ github: { basePath: '/api/v3' } }, async (shop) => {
      shop.github.faults.push({
        matches: ({ path }) => path.startsWith('/orgs/'),
        answer: { kind: 'status', code: 404 },
      });
      const release = await shop.release(RECORD_INPUTS);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.stdout.match(/Could not write the deployment record.*/g)).toEqual([
        expect.stringContaining('Enterprise Server up to 3.19'),
      ]);
    }),
  );

  test.each(sampleEverySecond(GITHUB_FAILURES))(
    'only warns if the deployment record cannot be written: %s',
    (message, answer) =>
      inShop({}, async (shop) => {
        shop.github.faults.push({ matches: ({ path }) => path.startsWith('/orgs/'), answer });
        const release = await shop.release(RECORD_INPUTS);

        expectStatus(release, 'promoted', 'completed', 0);
        expect(release.stdout.match(/Could not write the deployment record.*/g)).toEqual([
          expect.stringContaining(message),
        ]);
      })(),
  );
});
