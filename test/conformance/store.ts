import { beforeAll, expect, test } from 'vitest';
import { createClusterClient } from '../../src/adapters/cluster/cluster.ts';
import { listOpenRollouts } from '../../src/adapters/state/open-rollouts.ts';
import { createStateStore } from '../../src/adapters/state/state-store.ts';
import { CONFIG_MAP, LEASE } from '../../src/base/kube/objects.ts';
import { createObjectRef } from '../../src/base/kube/refs.ts';
import type { Clock } from '../../src/base/ports/clock.ts';
import type { Cluster } from '../../src/base/ports/cluster.ts';
import type { StateStore } from '../../src/base/ports/state-store.ts';
import { buildTestPlan, buildTestRollout } from '../fakes/rollout.ts';
import type { AdminConnection, GrantedRbacRule } from './api-client.ts';

interface StateStoreTestContext {
  connection: AdminConnection;
  admin: Cluster;
}

const HTTP_ROUTE = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' };
const COMMAND_ANNOTATION = 'canary-rollout.github.io/command';
const { signal } = new AbortController();

const realClock: Clock = {
  now: () => Date.now(),
  sleepUntil: (at, abortSignal) =>
    new Promise((resolve, reject) => {
      const onAbort = (): void => {
        clearTimeout(timer);
        reject(abortSignal.reason);
      };
      const timer = setTimeout(
        () => {
          abortSignal.removeEventListener('abort', onAbort);
          resolve();
        },
        Math.max(0, at - Date.now()),
      );
      if (abortSignal.aborted) onAbort();
      else abortSignal.addEventListener('abort', onAbort, { once: true });
    }),
};

/** A clock that refuses to sleep, so `acquire` reports a held lock at once instead of watching its holder. */
const nonWaitingClock: Clock = { now: realClock.now, sleepUntil: () => Promise.reject(new Error('no time')) };

const createClusterWithToken = (
  connection: AdminConnection,
  token: string,
  onRequest: () => void = () => undefined,
): Cluster => {
  const authority =
    connection.ca === undefined ? {} : { 'certificate-authority-data': Buffer.from(connection.ca).toString('base64') };
  const kubeconfig = JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'main',
    clusters: [{ name: 'c', cluster: { server: connection.url, ...authority } }],
    users: [{ name: 'u', user: { token } }],
    contexts: [{ name: 'main', context: { cluster: 'c', user: 'u', namespace: connection.namespace } }],
  });
  const env = {};
  const result = createClusterClient({
    kubeconfig,
    contextName: null,
    env,
    userAgent: 'canary-rollout/conformance',
    findProxy: () => null,
    onRequest,
  });
  if (!result.ok) throw new Error(result.problem.message);
  return result.value;
};

const createTestStateStore = (
  cluster: Cluster,
  namespace: string,
  deployment: string,
  clock: Clock = realClock,
): StateStore =>
  createStateStore({
    cluster,
    namespace,
    deployment,
    clock,
    randomToken: () => `t-${Math.random().toString(36).slice(2)}`,
    routeKinds: [HTTP_ROUTE],
  });

const buildRolloutForDeployment = (namespace: string, deployment: string) => {
  const plan = buildTestPlan();
  return buildTestRollout({ plan: { ...plan, target: { ...plan.target, namespace, deployment, routes: [] } } });
};

const getLeaseHolder = (lease: Awaited<ReturnType<Cluster['read']>>): unknown =>
  lease.kind === 'ok' ? Object(lease.value['spec'])['holderIdentity'] : lease.kind;

const getBearerToken = ({ headers }: AdminConnection): string =>
  (headers['authorization'] ?? '').replace('Bearer ', '');

/**
 * Builds the RBAC rules that a run needs on its ConfigMap and Lease. They are limited by name, except for `create`,
 * which RBAC cannot limit by name.
 */
const buildStateStoreRbacRules = (name: string, withWatch: boolean): readonly GrantedRbacRule[] => [
  {
    apiGroups: [''],
    resources: ['configmaps'],
    verbs: ['get', 'patch', 'delete', ...(withWatch ? ['watch'] : [])],
    resourceNames: [name],
  },
  {
    apiGroups: ['coordination.k8s.io'],
    resources: ['leases'],
    verbs: ['get', 'patch', 'delete'],
    resourceNames: [name],
  },
  { apiGroups: [''], resources: ['configmaps'], verbs: ['create'] },
  { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['create'] },
];

const defineCommandTests = (context: StateStoreTestContext): void => {
  test.each([
    ['through a watch of its ConfigMap', 'watched', true],
    ['by polling, without the `watch` permission', 'polled', false],
  ])('receives a submitted command %s, and acknowledges it', async (_how, deployment, withWatch) => {
    const { connection, admin } = context;
    const { namespace } = connection;
    let requests = 0;
    const token = await connection.grant(buildStateStoreRbacRules(`canary-rollout-${deployment}`, withWatch));
    const cluster = createClusterWithToken(connection, token, () => {
      requests += 1;
    });
    const store = createTestStateStore(cluster, namespace, deployment);
    await store.acquire({ id: 'run-1', runUrl: null }, signal);
    await store.save(buildRolloutForDeployment(namespace, deployment), signal);
    const adminStore = createTestStateStore(admin, namespace, deployment);
    const listener = new AbortController();
    requests = 0;

    const received: unknown[] = [];
    const listening = (async () => {
      for await (const command of store.watchCommands(listener.signal)) {
        received.push([command, withWatch ? requests : 'some']);
        await store.acknowledge(command, signal);
        listener.abort();
      }
    })();
    await new Promise((resolve) => setTimeout(resolve, 500));
    const submitted = await adminStore.submitCommand(
      { name: 'abort', rolloutId: 'r-1', sender: 'mona', id: 'job-1' },
      signal,
    );
    await listening;

    const command = { name: 'abort', rolloutId: 'r-1', sender: 'mona', id: 'job-1' };
    expect(submitted).toMatchObject({ kind: 'ok', value: command });
    // With a watch, receiving a command takes two API requests: the watch, and the patch that marks the command as
    // received.
    expect(received).toMatchObject([[command, withWatch ? 2 : 'some']]);
    expect(await adminStore.takePendingCommand(signal)).toEqual({ kind: 'ok', value: null });
  });

  test('keeps the later of two commands pending when the first is acknowledged', async () => {
    const { namespace } = context.connection;
    const store = createTestStateStore(context.admin, namespace, 'words');
    await store.acquire({ id: 'run-1', runUrl: null }, signal);
    await store.save(buildRolloutForDeployment(namespace, 'words'), signal);
    const first = await store.submitCommand({ name: 'pause', rolloutId: null, sender: 'mona', id: '1' }, signal);
    await store.submitCommand({ name: 'abort', rolloutId: null, sender: null, id: null }, signal);

    if (first.kind === 'ok') await store.acknowledge(first.value, signal);
    const pending = await store.takePendingCommand(signal);

    expect(pending).toMatchObject({ kind: 'ok', value: { name: 'abort', rolloutId: null, sender: null } });
    expect(
      (
        await createTestStateStore(context.admin, namespace, 'nobody').submitCommand(
          { name: 'abort', rolloutId: null, sender: null, id: null },
          signal,
        )
      ).kind,
    ).toBe('missing');
  });

  test('reads and acknowledges a command that was annotated with kubectl', async () => {
    const { namespace } = context.connection;
    const store = createTestStateStore(context.admin, namespace, 'hand');
    const ref = createObjectRef(CONFIG_MAP, namespace, 'canary-rollout-hand');
    await store.acquire({ id: 'run-1', runUrl: null }, signal);
    await store.save(buildRolloutForDeployment(namespace, 'hand'), signal);
    const body = { metadata: { annotations: { [COMMAND_ANNOTATION]: 'pause' } } };
    const contentType = 'application/merge-patch+json';
    await context.admin.send({ verb: 'patch', ref, contentType, body }, { dryRun: false, signal });

    const pending = await store.takePendingCommand(signal);
    if (pending.kind === 'ok' && pending.value !== null) await store.acknowledge(pending.value, signal);
    const after = await context.admin.read(ref, signal);

    expect(pending).toMatchObject({ kind: 'ok', value: { name: 'pause', sender: null } });
    expect(Object.keys(after.kind === 'ok' ? (after.value.metadata.annotations ?? {}) : {})).not.toContain(
      COMMAND_ANNOTATION,
    );
  });
};

const defineLockTests = (context: StateStoreTestContext): void => {
  const createStores = (deployment: string, count: number): readonly StateStore[] =>
    Array.from({ length: count }, () =>
      createTestStateStore(context.admin, context.connection.namespace, deployment, nonWaitingClock),
    );
  const raceForLock = async (stores: readonly StateStore[]): Promise<readonly (readonly [string, StateStore])[]> =>
    Promise.all(
      stores.map(async (store, index) => {
        const result = await store.acquire({ id: `run-${index}`, runUrl: null }, signal);
        return [result.kind, store] as const;
      }),
    );

  test('grants the lock to exactly one of eight runs, both without a Lease and with a free one', async () => {
    const stores = createStores('race', 8);

    const first = await raceForLock(stores);
    await first.find(([kind]) => kind === 'acquired')?.[1].release(true, signal);
    const second = await raceForLock(stores);

    const oneWinner = ['acquired', 'held', 'held', 'held', 'held', 'held', 'held', 'held'];
    expect(first.map(([kind]) => kind).toSorted()).toEqual(oneWinner);
    expect(second.map(([kind]) => kind).toSorted()).toEqual(oneWinner);
  });

  test('recreates a deleted Lease, and only one of two runs gets it', async () => {
    const { namespace } = context.connection;
    const ref = createObjectRef(LEASE, namespace, 'canary-rollout-deleted');
    const [holderStore, rivalStore] = createStores('deleted', 2);
    await holderStore?.acquire({ id: 'ours', runUrl: null }, signal);
    await holderStore?.save(buildRolloutForDeployment(namespace, 'deleted'), signal);
    const deleteRequest = { verb: 'delete', ref, contentType: 'application/json', body: {} } as const;
    await context.admin.send(deleteRequest, { dryRun: false, signal });

    const renewed = await holderStore?.renew(signal);
    const refused = await rivalStore?.acquire({ id: 'theirs', runUrl: null }, signal);
    const between = await context.admin.read(ref, signal);
    await context.admin.send(deleteRequest, { dryRun: false, signal });
    const both = await Promise.all([
      holderStore?.renew(signal),
      rivalStore?.acquire({ id: 'theirs', runUrl: null }, signal),
    ]);
    const after = await context.admin.read(ref, signal);

    expect([renewed?.kind, refused?.kind, getLeaseHolder(between)]).toEqual(['saved', 'held', 'ours']);
    expect([
      ['saved', 'held', 'ours'],
      ['lost', 'acquired', 'theirs'],
    ]).toContainEqual([both[0]?.kind, both[1]?.kind, getLeaseHolder(after)]);
  });

  test('a run that lost its lock cannot renew it, save state or release it', async () => {
    const { namespace } = context.connection;
    const [zombie, next] = createStores('zombie', 2);
    await zombie?.acquire({ id: 'same', runUrl: null }, signal);
    await zombie?.save(buildRolloutForDeployment(namespace, 'zombie'), signal);
    await next?.acquire({ id: 'same', runUrl: null }, signal);
    await next?.save({ ...buildRolloutForDeployment(namespace, 'zombie'), step: 1 }, signal);

    const kinds = [
      await zombie?.renew(signal),
      await zombie?.save(buildRolloutForDeployment(namespace, 'zombie'), signal),
      await zombie?.release(false, signal),
    ].map((saved) => saved?.kind);
    const loaded = await next?.load(signal);

    expect(kinds).toEqual(['lost', 'lost', 'lost']);
    expect(zombie?.heldUntil()).toBeNull();
    expect(loaded).toMatchObject({ kind: 'open', saved: { kind: 'rollout', rollout: { step: 1 } } });
    expect(await next?.release(false, signal)).toEqual({ kind: 'saved' });
    expect(await next?.load(signal)).toEqual({ kind: 'none', lock: null });
  });
};

const defineRolloutListingTests = (context: StateStoreTestContext): void => {
  test('lists open rollouts in one namespace and in all namespaces', async () => {
    const connection = context.connection;
    const { namespace } = connection;
    const store = createTestStateStore(context.admin, namespace, 'listed');
    await store.acquire({ id: 'run-1', runUrl: null }, signal);
    await store.save(buildRolloutForDeployment(namespace, 'listed'), signal);

    const here = await listOpenRollouts(context.admin, namespace, signal);
    const everywhere = await listOpenRollouts(context.admin, null, signal);
    const limited = createClusterWithToken(
      connection,
      await connection.grant(buildStateStoreRbacRules('canary-rollout-listed', true)),
    );

    const expectedRollout = { namespace, deployment: 'listed' };
    expect(here.kind === 'ok' ? here.value : here).toContainEqual(expectedRollout);
    expect(everywhere.kind === 'ok' ? everywhere.value : everywhere).toContainEqual(expectedRollout);
    expect((await listOpenRollouts(limited, namespace, signal)).kind).toBe('forbidden');
  });
};

/**
 * Tests the state store through the project's own Kubernetes client. Both the sandbox and a real API server must pass.
 */
export const defineStateStoreConformanceTests = (connect: () => Promise<AdminConnection>): void => {
  const context = {} as StateStoreTestContext;
  beforeAll(async () => {
    context.connection = await connect();
    context.admin = createClusterWithToken(context.connection, getBearerToken(context.connection));
  });
  defineCommandTests(context);
  defineLockTests(context);
  defineRolloutListingTests(context);
};
