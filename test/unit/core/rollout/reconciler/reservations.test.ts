import { expect, test } from 'vitest';
import { removeReservations, reserveDeployments } from '../../../../../src/core/rollout/reconciler/reservations.ts';
import { buildTestRollout } from '../../../../fakes/rollout.ts';
import {
  createStateStoreFixture,
  firstRunHolder,
  STATE_CONFIG_MAP_REF,
  secondRunHolder,
} from '../../../adapters/state/store-fixture.ts';

const { signal } = new AbortController();
const GROUP = ['web', 'cart', 'search', 'checkout'];

const setUpGroup = async () => {
  const { store, cluster, clock } = createStateStoreFixture();
  const input = { store: store({ deployment: 'web' }), holder: firstRunHolder, clock };
  await input.store.acquire(firstRunHolder, signal);
  const listWithState = () =>
    GROUP.filter((name) => cluster.get({ ...STATE_CONFIG_MAP_REF, name: `canary-rollout-${name}` }) !== null);
  return { store, cluster, input, listWithState };
};

test('reserves each Deployment of a group except its owner', async () => {
  const { input, listWithState } = await setUpGroup();

  expect(await reserveDeployments(input, GROUP)).toBeNull();
  expect(listWithState()).toEqual(['cart', 'search', 'checkout']);
});

test.each(['Lease', 'ConfigMap'])("reserves nothing if the last Deployment's %s cannot be created", async (kind) => {
  const { input, cluster, listWithState } = await setUpGroup();
  cluster.interfere((verb, ref, request) =>
    verb === 'create' && ref.kind === kind && request?.ref.name === STATE_CONFIG_MAP_REF.name
      ? { kind: 'forbidden', message: '' }
      : undefined,
  );

  expect(await reserveDeployments(input, GROUP)).toContain('checkout');
  expect(listWithState()).toEqual([]);
});

test.each(['rollout', 'reserved'])("neither replaces nor removes another release's state of kind %s", async (kind) => {
  const { input, store, listWithState } = await setUpGroup();
  const other = store();
  await other.openOther('billing').acquire(secondRunHolder, signal);
  await other.acquire(secondRunHolder, signal);
  await (kind === 'rollout' ? other.save(buildTestRollout(), signal) : other.saveReservation('billing', signal));
  await other.release(true, signal);
  const before = await other.load(signal);

  expect(await reserveDeployments(input, GROUP)).toContain('checkout');
  expect(listWithState()).toEqual(['checkout']);
  await removeReservations(input, GROUP);
  expect(await other.load(signal)).toEqual(before);
});
