import { describe, expect, test } from 'vitest';
import { everySecond } from '../many.ts';
import { imageIdOf } from '../sandbox/cluster/behaviour.ts';
import type { GitHubFault } from '../sandbox/github/index.ts';
import { inKsvc, INPUTS as KSVC } from './ksvc.ts';
import { GOOD, inShop, type Shop, STABLE } from './shop.ts';
import { expectStatus, give } from './steering.ts';

const RECORD = { 'deployment-record': 'true', environment: 'production', 'cluster-name': 'eu' };

const digestOf = (image: string): string | undefined =>
  imageIdOf(image, { moved: new Map(), named: new Map(), gone: new Set() }).split('@')[1];
const records = ({ github }: Shop): readonly object[] => [...github.records.values()];

describe.concurrent('the deployment record', () => {
  test(
    'has the old digest after a rollback, and the new one once a later job has promoted it',
    inShop({}, async (shop) => {
      await shop.release({ ...RECORD, image: `${GOOD}-crash`, 'ready-timeout': '2s' });
      await shop.release({ ...RECORD, until: '50' });
      expect(records(shop)).toMatchObject([{ digest: digestOf(STABLE), version: '1.4.1' }]);

      await give(shop, 'resume');
      expect(shop.github.requests.filter(({ path }) => path.startsWith('/orgs/acme/'))).toHaveLength(2);
      expect(records(shop)).toEqual([
        {
          name: 'registry.example/checkout',
          version: '1.4.2',
          digest: digestOf(GOOD),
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
    'is sent by a run that finds nothing to do, and neither by a plan nor unasked',
    inShop({}, async (shop) => {
      await shop.release({ environment: 'production', image: STABLE });
      await shop.release({ ...RECORD, command: 'plan', image: STABLE });
      expect(records(shop)).toEqual([]);

      await shop.release({ ...RECORD, image: STABLE });
      expect(records(shop)).toMatchObject([{ digest: digestOf(STABLE) }]);
    }),
  );

  test(
    'of a Service of Knative has the revision that serves, and is left out where no digest is known',
    inKsvc({ rps: 0 }, async (shop) => {
      const { stdout } = await shop.release({ ...KSVC, ...RECORD, weights: '50' });

      expect([records(shop), stdout]).toEqual([[], expect.stringContaining(`no node reports the digest of ${GOOD}`)]);

      await shop.release({ ...KSVC, ...RECORD, weights: '50', image: `${GOOD}@${digestOf(GOOD)}` });
      expect(records(shop)).toMatchObject([{ version: '1.4.2', digest: digestOf(GOOD) }]);
    }),
  );

  const TROUBLE: readonly (readonly [string, GitHubFault['answer']])[] = [
    ['artifact-metadata: write', { kind: 'status', code: 403 }],
    ['rejected the token', { kind: 'status', code: 401 }],
    ['an attestation', { kind: 'status', code: 404 }],
    ['rate limit', { kind: 'status', code: 429 }],
    ['returned 500', { kind: 'status', code: 500 }],
    ['is unreachable', { kind: 'reset' }],
    ['no response within', { kind: 'stall' }],
  ];

  test(
    'that GitHub Enterprise Server has no route for names the versions without it',
    inShop({ github: { basePath: '/api/v3' } }, async (shop) => {
      shop.github.faults.push({
        matches: ({ path }) => path.startsWith('/orgs/'),
        answer: { kind: 'status', code: 404 },
      });
      const release = await shop.release(RECORD);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.stdout.match(/Could not write the deployment record.*/g)).toEqual([
        expect.stringContaining('Enterprise Server up to 3.19'),
      ]);
    }),
  );

  test.each(everySecond(TROUBLE))('that fails is a warning and no more: %s', (words, answer) =>
    inShop({}, async (shop) => {
      shop.github.faults.push({ matches: ({ path }) => path.startsWith('/orgs/'), answer });
      const release = await shop.release(RECORD);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.stdout.match(/Could not write the deployment record.*/g)).toEqual([
        expect.stringContaining(words),
      ]);
    })(),
  );
});
