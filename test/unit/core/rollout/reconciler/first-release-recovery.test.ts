import { expect, test } from 'vitest';
import { DEPLOYMENT } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../../src/base/kube/refs.ts';
import {
  type FirstReleaseInput,
  recoverFirstRelease,
} from '../../../../../src/core/rollout/reconciler/first-release.ts';
import { buildTestManifest, MANIFEST_POD_TEMPLATE } from '../../../../fakes/manifest.ts';
import { buildTestRollout } from '../../../../fakes/rollout.ts';
import { createStateStoreFixture, firstRunHolder, secondRunHolder } from '../../../adapters/state/store-fixture.ts';
import { buildCheckoutWorkloadRequest, buildHealthyDeployment } from '../../workloads/deployment/world.ts';
import { mockWorkload } from './adapters.ts';

type Fixture = ReturnType<typeof createStateStoreFixture>;

const { signal } = new AbortController();
const REF = createObjectRef(DEPLOYMENT, 'shop', 'checkout');
const REQUEST = buildCheckoutWorkloadRequest({
  newVersion: { kind: 'manifest', manifest: buildTestManifest(), template: MANIFEST_POD_TEMPLATE },
});
const READY = buildHealthyDeployment({
  metadata: { uid: undefined, generation: 1, labels: { 'canary-rollout.github.io/first-release': 'other' } },
});
const UNREADY = { ...READY, status: {} };

const changeSpec = ({ cluster }: Fixture) =>
  cluster.put(REF, { ...UNREADY, spec: { ...Object(READY['spec']), minReadySeconds: 5 } });
const forbidLease = ({ cluster }: Fixture) =>
  cluster.interfere((_, { kind }) => (kind === 'Lease' ? { kind: 'forbidden', message: '' } : undefined));
const recreateWhileLocking = ({ cluster }: Fixture) =>
  cluster.interfere((verb) => {
    if (verb !== 'create') return undefined;
    cluster.remove(REF);
    cluster.put(REF, UNREADY);
    return undefined;
  });
const saveRollout = async ({ store }: Fixture) => {
  const other = store();
  await other.acquire(secondRunHolder, signal);
  await other.save(buildTestRollout(), signal);
  await other.release(true, signal);
};

test.each<[string, (fixture: Fixture) => unknown, string[]]>([
  ['is deleted if it never became ready', () => undefined, ['Deployment']],
  ['is kept if it is ready', ({ cluster }) => cluster.put(REF, READY), []],
  ['is kept if another client has changed its spec', changeSpec, []],
  ['is kept if another client recreates it', recreateWhileLocking, []],
  ['is kept if the lock cannot be acquired', forbidLease, []],
  ['is kept with its state if it has an unfinished rollout', saveRollout, []],
])('an abandoned first release of another version %s', async (_, arrange, deletedKinds) => {
  const fixture = createStateStoreFixture();
  const { cluster, clock, store } = fixture;
  const workload = { ...mockWorkload, discoveryReads: () => [REF], isUnchanged: () => true };
  const input: Partial<FirstReleaseInput> = {
    cluster,
    clock,
    workload,
    store: store(),
    holder: firstRunHolder,
    log: () => undefined,
  };
  cluster.put(REF, UNREADY);
  await arrange(fixture);

  const result = await recoverFirstRelease(input as FirstReleaseInput, REQUEST, { ...REQUEST, images: [] });

  const deletions = cluster.writes.filter(({ request }) => request.verb === 'delete' && request.ref.kind !== 'Lease');
  expect(result).toBeNull();
  expect(deletions.map(({ request }) => request.ref.kind)).toEqual(deletedKinds);
});
