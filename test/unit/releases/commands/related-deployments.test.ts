import { expect, test } from 'vitest';
import { RELEASE_RECORD_ANNOTATION } from '../../../../src/base/kube/last-release.ts';
import { DEPLOYMENT, LEASE } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import { buildStateObjectName } from '../../../../src/base/kube/state-name.ts';
import type { Spec } from '../../../../src/base/model/spec.ts';
import { addGroupOfLastRelease } from '../../../../src/releases/commands/rollback-group.ts';
import {
  areRelatedRolloutsUnchanged,
  backOffAfterLockCollision,
  listOtherDeployments,
  waitForRelatedRollouts,
} from '../../../../src/releases/commands/turns.ts';
import { createFakeClock } from '../../../fakes/clock.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';

const toRef = (name: string, namespace = 'shop') => createObjectRef(DEPLOYMENT, namespace, name);
const buildDeployment = (name: string, record = {}) => ({
  ...DEPLOYMENT,
  metadata: { name, namespace: 'shop', annotations: { [RELEASE_RECORD_ANNOTATION]: JSON.stringify(record) } },
});
const OTHERS = [toRef('admin'), toRef('worker', 'jobs')];
const LEASE_REF = createObjectRef(LEASE, 'jobs', buildStateObjectName('worker'));
const open = (via?: string, rest = {}) => ({ plan: { target: { wholeRelease: via && { via } } }, ...rest });

/** Sets up a run for `checkout`, with the given Lease and rollout for `jobs/worker`. */
const setUp = (lease = 'free', rollout: object | null = null, changes: Partial<Spec> = {}) => {
  const cluster = createFakeCluster();
  const renew = (holderIdentity = 'other') =>
    cluster.put(LEASE_REF, { ...LEASE, metadata: { name: LEASE_REF.name }, spec: { holderIdentity } });
  renew(lease === 'free' ? '' : 'other');
  const openStateStore = ({ namespace, deployment }: { namespace: string; deployment: string }) => ({
    load: async () => {
      if (lease === 'renewed') renew();
      const isOpen = rollout !== null && namespace === 'jobs' && deployment === 'worker';
      return isOpen ? { kind: 'open', saved: { kind: 'rollout', rollout } } : { kind: 'none' };
    },
  });
  const clock = createFakeClock(0);
  const spec = buildTestSpec({ lockWaitMs: 10_000, timeoutMs: 100_000, ...changes });
  const findMemberSettings = (name: string) => (name === 'unconfigured' ? null : { spec });
  const cancelSignal = new AbortController().signal;
  const input = { cluster, clock, spec, cancelSignal, openStateStore, findMemberSettings, log: () => {} } as never;
  return { input, cluster, clock, renew };
};

test('takes turns with every other Deployment, including its namesake in another namespace', () => {
  const objects = [
    { ...DEPLOYMENT, metadata: { name: 'checkout' } },
    { ...DEPLOYMENT, metadata: { name: 'checkout', namespace: 'jobs' } },
    { ...DEPLOYMENT, metadata: { name: 'admin' } },
    { ...DEPLOYMENT, kind: 'StatefulSet', metadata: { name: 'db' } },
    { ...DEPLOYMENT, apiVersion: 'example.com/v1', metadata: { name: 'custom' } },
  ];
  expect(listOtherDeployments(objects, 'shop', 'checkout')).toEqual([toRef('checkout', 'jobs'), toRef('admin')]);
});

const KEPT_CANARY = { phase: 'rolled-back', control: { phaseOnReopen: 'rolling-back', keptCanary: { until: 1 } } };

test.each([
  ['proceeds', 0, 'has finished', 'free', null],
  ['proceeds', 0, 'changes only an image', 'renewed', open()],
  ['proceeds', 0, 'only keeps a failed canary', 'free', open('helm', KEPT_CANARY)],
  ['proceeds', 60, 'died before it saved a state', 'stale', null],
  ['gives up', 10, 'is paused', 'free', open('helm')],
  ['gives up', 60, 'is orphaned', 'stale', open('apply')],
  ['gives up', 100, 'is running', 'renewed', open('apply')],
  ['gives up', 100, 'is running without a state', 'renewed', null],
])('a run %s after %i seconds if a related rollout %s', async (expected, seconds, _, lease, rollout) => {
  const { input, clock } = setUp(lease, rollout);
  const turn = await waitForRelatedRollouts(input, OTHERS);
  expect(turn).toMatchObject(expected === 'proceeds' ? { value: { hasWaited: seconds > 0 } } : { ok: false });
  expect(clock.now()).toBe(seconds * 1000);
});

test.each(['renewal of a dead Lease', 'promotion'])('a turn lasts until the %s', async (event) => {
  const { input, cluster, renew } = setUp('stale');
  cluster.put(toRef('admin'), buildDeployment('admin'));
  const turn = await waitForRelatedRollouts(input, OTHERS);
  if (!turn.ok) throw new Error(turn.problem);
  expect(await areRelatedRolloutsUnchanged(input, turn.value)).toBe(true);
  if (event === 'promotion') cluster.put(toRef('admin'), buildDeployment('admin', { digest: 'new' }));
  else renew();
  expect(await areRelatedRolloutsUnchanged(input, turn.value)).toBe(false);
});

test.each([
  ['a', 0],
  ['c', 2_000],
  ['e', 4_000],
])('after a collision with b and d, %s backs off for %i ms', async (deployment, waitMs) => {
  const { input, clock } = setUp('free', null, { deployment });
  await backOffAfterLockCollision(input, { otherDeployments: [toRef('b'), toRef('d')] } as never, 'shop');
  expect(clock.now()).toBe(waitMs);
});

test.each([
  ['rollback', 0, 'unreachable', ['checkout', 'admin', 'api']],
  ['rollback', 2, 'throttled', ['checkout', 'admin', 'api']],
  ['rollback', 99, 'unreachable', 'rejected'],
  ['rollback', 99, 'forbidden', ['checkout', 'admin']],
  ['run', 0, 'unreachable', undefined],
] as const)(
  '`%s`, with %i reads of a member that are %s, gets the group %j',
  async (command, failures, kind, expected) => {
    const { input, cluster } = setUp('free', null, { command });
    const names = ['admin', 'checkout', 'unconfigured', 'api'];
    const record = {
      via: 'apply',
      digest: 'd',
      isComplete: true,
      changes: [],
      migrations: [],
      group: ['deleted', ...names],
    };
    for (const name of names) cluster.put(toRef(name), buildDeployment(name, record));
    let reads = 0;
    const problem = { kind, message: '', retryAfterMs: null };
    cluster.interfere((_, ref) => ('name' in ref && ref.name === 'api' && reads++ < failures ? problem : undefined));
    const spec = await addGroupOfLastRelease(input, 'shop');
    expect(spec.ok ? spec.value.groupDeployments : spec.problem.outcome.kind).toEqual(expected);
  },
);
