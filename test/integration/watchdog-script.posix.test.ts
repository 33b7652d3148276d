import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { buildReplicaWatchdogOrders, buildRouteWatchdogOrders } from '../unit/adapters/watchdog/orders.ts';
import {
  runAtSecond,
  runFromSecond,
  runUntilSecond,
  runWatchdogScript,
  shAcceptPatches,
  shDeleteLease,
  shDeleteState,
  shFailReads,
  shRejectPatches,
  shReleaseLease,
  shRemoveRollbackToken,
  shRenewLease,
  shSetForeignRollbackToken,
  shSetHold,
  shStartApiServer,
  shStopApiServer,
  type WatchdogScriptResult,
} from '../unit/adapters/watchdog/script-runner.ts';

const HTTP_ROUTE_ID = 'httproutes.v1.gateway.networking.k8s.io-checkout';
const GRPC_ROUTE_ID = 'grpcroutes.v1.gateway.networking.k8s.io-checkout-grpc';
const CANARY_SERVICE_ID = 'services-checkout-canary';
const CANARY_DEPLOYMENT_ID = 'deployments.v1.apps-checkout-canary';

const listPatchedObjects = ({ patches }: WatchdogScriptResult): readonly string[] =>
  patches.map(({ object }) => object);
const SIGTERM_EXIT_CODE = 143;

test.each([
  ['10.96.0.1', 'https://10.96.0.1:443'],
  ['fd00:10:96::1', 'https://[fd00:10:96::1]:443'],
])('the watchdog writes a kubeconfig for the API server at %s, with the mounted token', (host, server) => {
  const serviceAccountPath = '/var/run/secrets/kubernetes.io/serviceaccount';
  const result = runWatchdogScript(buildRouteWatchdogOrders(), [shRenewLease()], 5, host);

  expect(result).toMatchObject({ errors: '', sees: 'yes' });
  expect(parse(result.kubeconfig)).toMatchObject({
    clusters: [{ cluster: { server, 'certificate-authority': `${serviceAccountPath}/ca.crt` } }],
    users: [{ user: { tokenFile: `${serviceAccountPath}/token` } }],
  });
});

test('the watchdog patches a route in another namespace in that namespace', () => {
  const watchdogOrders = buildRouteWatchdogOrders();
  const rollbackPatches = watchdogOrders.rollbackPatches.map((request, index) =>
    index === 0 ? { ...request, ref: { ...request.ref, namespace: 'edge' } } : request,
  );

  expect(listPatchedObjects(runWatchdogScript({ ...watchdogOrders, rollbackPatches }, []))).toEqual([
    `${HTTP_ROUTE_ID}@edge`,
    GRPC_ROUTE_ID,
  ]);
});

describe('the watchdog while the runner is alive', () => {
  test('the watchdog does nothing while the runner renews the Lease', () => {
    const result = runWatchdogScript(buildRouteWatchdogOrders(), [shRenewLease()], 200);

    expect(result).toMatchObject({ exitCode: SIGTERM_EXIT_CODE, patches: [], log: '', errors: '', sees: 'yes' });
  });

  test('the watchdog tolerates renewals at any interval below `watchdog-after`', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      ['if [ $((now % 50)) -eq 0 ]; then', shRenewLease(), 'fi'],
      200,
    );

    expect(result.patches).toEqual([]);
  });

  test('the watchdog restarts its timer when the Lease gets a new holder', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [runAtSecond(45, shRenewLease('next')), runAtSecond(90, shRenewLease('another'))],
      140,
    );

    expect(result.patches).toEqual([]);
  });

  test('the watchdog does not count an API server outage against the runner', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [
        runUntilSecond(30, shRenewLease()),
        runAtSecond(30, shStopApiServer),
        runAtSecond(200, shStartApiServer),
        runFromSecond(220, shRenewLease()),
      ],
      300,
    );

    expect(result).toMatchObject({ patches: [], sees: 'yes' });
  });

  test('the watchdog does not count time in which it was suspended itself', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [runAtSecond(20, 'echo 500 > "$WORLD/clock"'), runFromSecond(505, shRenewLease())],
      600,
    );

    expect(result.patches).toEqual([]);
  });

  test('the watchdog exits when the rollout ends and its state is deleted', () => {
    const result = runWatchdogScript(buildRouteWatchdogOrders(), [
      runUntilSecond(40, shRenewLease()),
      runAtSecond(40, shDeleteState, shDeleteLease),
    ]);

    expect(result).toMatchObject({ exitCode: 0, patches: [] });
    expect(result.log).toContain('The rollout has ended');
  });
});

describe('the watchdog after the runner stops renewing the Lease', () => {
  test('the watchdog sends each route its planned rollback patch once, after `watchdog-after`', () => {
    const result = runWatchdogScript(buildRouteWatchdogOrders(), [runUntilSecond(100, shRenewLease())], 250);

    expect(result.patches.map(({ patch }) => JSON.parse(patch))).toEqual(
      buildRouteWatchdogOrders().rollbackPatches.map(({ body }) => body),
    );
    expect(listPatchedObjects(result)).toEqual([HTTP_ROUTE_ID, GRPC_ROUTE_ID]);
    for (const patch of result.patches) expect(patch.at).toBe(155);
    expect(result).toMatchObject({ exitCode: SIGTERM_EXIT_CODE, errors: '' });
  });

  test('the watchdog scales the canary to zero with `route: replicas`', () => {
    const result = runWatchdogScript(buildReplicaWatchdogOrders(), [runUntilSecond(20, shRenewLease())]);

    expect(listPatchedObjects(result)).toEqual([CANARY_DEPLOYMENT_ID]);
    expect(JSON.parse(result.patches[0]?.patch ?? '')).toEqual(buildReplicaWatchdogOrders().rollbackPatches[0]?.body);
  });

  test('the watchdog rolls back again if a runner comes back and then stops renewing again', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [runAtSecond(100, shRenewLease()), runUntilSecond(200, runFromSecond(110, shRenewLease('next')))],
      300,
    );

    expect(listPatchedObjects(result)).toEqual([HTTP_ROUTE_ID, GRPC_ROUTE_ID, HTTP_ROUTE_ID, GRPC_ROUTE_ID]);
  });

  test('the watchdog treats a deleted Lease as a lost runner', () => {
    const result = runWatchdogScript(buildRouteWatchdogOrders(), [
      runUntilSecond(20, shRenewLease()),
      runAtSecond(20, shDeleteLease),
    ]);

    expect(listPatchedObjects(result)).toEqual([HTTP_ROUTE_ID, GRPC_ROUTE_ID]);
  });

  test('the watchdog treats a Lease released without a `hold` as a lost runner', () => {
    const result = runWatchdogScript(buildRouteWatchdogOrders(), [
      runUntilSecond(20, shRenewLease()),
      runAtSecond(20, shReleaseLease),
    ]);

    expect(listPatchedObjects(result)).toEqual([HTTP_ROUTE_ID, GRPC_ROUTE_ID]);
  });

  test('the watchdog rolls back after an API server outage, and does not count the outage', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [runAtSecond(40, shStopApiServer), runAtSecond(200, shStartApiServer)],
      260,
    );

    expect(listPatchedObjects(result)).toEqual([HTTP_ROUTE_ID, GRPC_ROUTE_ID]);
    expect(result.patches[0]?.at).toBeGreaterThanOrEqual(220);
  });

  test('the watchdog exits without patching if the state is deleted', () => {
    const result = runWatchdogScript(buildRouteWatchdogOrders(), [runAtSecond(20, shDeleteState)]);

    expect(result).toMatchObject({ exitCode: 0, patches: [] });
  });

  test('the watchdog exits without patching if the state belongs to another rollout', () => {
    const result = runWatchdogScript(buildRouteWatchdogOrders(), [
      runAtSecond(20, `printf 'other-uid ' > "$WORLD/configmaps"`),
    ]);

    expect(result).toMatchObject({ exitCode: 0, patches: [] });
  });
});

describe('the watchdog and a deliberately paused rollout', () => {
  const leavePausedWithHold = (hold: string): string => runAtSecond(40, shSetHold(hold), shReleaseLease);

  test('the watchdog rolls back a paused rollout only when its `hold` expires', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [runUntilSecond(40, shRenewLease()), leavePausedWithHold('100')],
      200,
    );

    expect(listPatchedObjects(result)).toEqual([HTTP_ROUTE_ID, GRPC_ROUTE_ID]);
    expect(result.patches[0]?.at).toBe(140);
  });

  test('the watchdog never rolls back a halted rollout', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [runUntilSecond(40, shRenewLease()), leavePausedWithHold('halted')],
      300,
    );

    expect(result.patches).toEqual([]);
  });

  test('the watchdog forgets the earlier `hold` once a paused rollout is resumed', () => {
    const events = [
      runUntilSecond(40, shRenewLease()),
      leavePausedWithHold('3000'),
      runUntilSecond(200, runFromSecond(100, shRenewLease('next'))),
    ];
    const result = runWatchdogScript(buildRouteWatchdogOrders(), events, 300);

    expect(result.patches[0]?.at).toBe(255);
  });

  test('the watchdog allows the full `hold` again when a rollout is paused a second time', () => {
    const events = [
      runUntilSecond(40, shRenewLease()),
      leavePausedWithHold('100'),
      runUntilSecond(90, runFromSecond(60, shRenewLease('next'))),
      runAtSecond(90, shReleaseLease),
    ];
    const result = runWatchdogScript(buildRouteWatchdogOrders(), events, 250);

    expect(result.patches[0]?.at).toBe(190);
  });

  test('the watchdog does not shorten the `hold` during an API server outage', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [
        runUntilSecond(40, shRenewLease()),
        leavePausedWithHold('150'),
        runAtSecond(80, shStopApiServer),
        runAtSecond(150, shStartApiServer),
      ],
      260,
    );

    expect(result.patches[0]?.at).toBeGreaterThanOrEqual(190);
  });
});

describe('the watchdog and a route that rejects the rollback patch', () => {
  test('the watchdog gives up if the rollback token is gone, which means the point of no return', () => {
    const events = [HTTP_ROUTE_ID, GRPC_ROUTE_ID].flatMap((route) => [
      runAtSecond(5, shRejectPatches(route)),
      runAtSecond(5, shRemoveRollbackToken(route)),
    ]);
    const result = runWatchdogScript(buildRouteWatchdogOrders(), events, 120);

    expect(listPatchedObjects(result)).toEqual([HTTP_ROUTE_ID, GRPC_ROUTE_ID]);
    expect(result.log).toContain('rollback is no longer available: httproutes.v1.gateway.networking.k8s.io checkout');
  });

  test("the watchdog does not retry a route that has another rollout's rollback token", () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [runAtSecond(5, shRejectPatches(HTTP_ROUTE_ID), shSetForeignRollbackToken(HTTP_ROUTE_ID))],
      130,
    );

    expect(listPatchedObjects(result)).toEqual([HTTP_ROUTE_ID, GRPC_ROUTE_ID]);
  });

  test('the watchdog points the canary Service at stable after three rejected rollback patches', () => {
    const result = runWatchdogScript(buildRouteWatchdogOrders(), [runAtSecond(5, shRejectPatches(HTTP_ROUTE_ID))], 130);

    expect(listPatchedObjects(result)).toEqual([
      HTTP_ROUTE_ID,
      GRPC_ROUTE_ID,
      HTTP_ROUTE_ID,
      GRPC_ROUTE_ID,
      HTTP_ROUTE_ID,
      GRPC_ROUTE_ID,
      CANARY_SERVICE_ID,
    ]);
    expect(JSON.parse(result.patches.at(-1)?.patch ?? '')).toEqual(
      buildRouteWatchdogOrders().fallbackSelectorPatch?.body,
    );
    expect(Number(result.patches.at(-1)?.at) - Number(result.patches[0]?.at)).toBe(2);
  });

  test('the watchdog skips the last resort if the second rollback patch is accepted', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [runAtSecond(5, shRejectPatches(HTTP_ROUTE_ID)), runFromSecond(61, shAcceptPatches(HTTP_ROUTE_ID))],
      130,
    );

    expect(listPatchedObjects(result)).toEqual([HTTP_ROUTE_ID, GRPC_ROUTE_ID, HTTP_ROUTE_ID, GRPC_ROUTE_ID]);
  });

  test('the watchdog uses the last resort if its ServiceAccount may not even read the route', () => {
    const forbidden = 'Error from server (Forbidden): httproutes "checkout" is forbidden';
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [runAtSecond(5, shRejectPatches(HTTP_ROUTE_ID, forbidden), shFailReads(HTTP_ROUTE_ID, forbidden))],
      130,
    );

    expect(listPatchedObjects(result).at(-1)).toBe(CANARY_SERVICE_ID);
  });

  test('the watchdog retries through an API server outage without using the last resort', () => {
    const connectionError = 'Unable to connect to the server: EOF';
    const restoreReads = `rm -f "$WORLD/unseen-${HTTP_ROUTE_ID}"`;
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [
        runAtSecond(5, shRejectPatches(HTTP_ROUTE_ID, connectionError), shFailReads(HTTP_ROUTE_ID, connectionError)),
        runAtSecond(100, shAcceptPatches(HTTP_ROUTE_ID), restoreReads),
      ],
      130,
    );

    expect(listPatchedObjects(result)).not.toContain(CANARY_SERVICE_ID);
    expect(result.patches.filter(({ object }) => object === HTTP_ROUTE_ID).at(-1)?.at).toBe(100);
  });

  test('the watchdog tries the last resort only once if the Service’s rollback token is gone', () => {
    const events = [
      runAtSecond(
        5,
        shRejectPatches(HTTP_ROUTE_ID),
        shRejectPatches(CANARY_SERVICE_ID),
        shRemoveRollbackToken(CANARY_SERVICE_ID),
      ),
    ];
    const result = runWatchdogScript(buildRouteWatchdogOrders(), events, 130);

    expect(listPatchedObjects(result).filter((object) => object === CANARY_SERVICE_ID)).toHaveLength(1);
  });

  test('the watchdog keeps retrying while both the route and the Service reject their patches', () => {
    const events = [
      runAtSecond(5, shRejectPatches(HTTP_ROUTE_ID), shRejectPatches(CANARY_SERVICE_ID)),
      runAtSecond(150, shAcceptPatches(CANARY_SERVICE_ID)),
    ];
    const result = runWatchdogScript(buildRouteWatchdogOrders(), events, 200);

    expect(listPatchedObjects(result).filter((object) => object === CANARY_SERVICE_ID).length).toBeGreaterThan(10);
    expect(listPatchedObjects(result).at(-1)).toBe(CANARY_SERVICE_ID);
    expect(result.patches.at(-1)?.at).toBeLessThan(160);
  });

  test('the watchdog stops retrying once a runner renews the Lease again', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [runAtSecond(5, shRejectPatches(HTTP_ROUTE_ID)), runFromSecond(61, shRenewLease('next'))],
      150,
    );

    expect(listPatchedObjects(result)).toEqual([HTTP_ROUTE_ID, GRPC_ROUTE_ID]);
  });

  test('the watchdog keeps retrying a rejected scale-down with `route: replicas`', () => {
    const result = runWatchdogScript(
      buildReplicaWatchdogOrders(),
      [runAtSecond(5, shRejectPatches(CANARY_DEPLOYMENT_ID)), runAtSecond(100, shAcceptPatches(CANARY_DEPLOYMENT_ID))],
      150,
    );

    expect(new Set(listPatchedObjects(result))).toEqual(new Set([CANARY_DEPLOYMENT_ID]));
    expect(result.patches.at(-1)?.at).toBe(100);
  });
});

describe('untrusted text in the watchdog script', () => {
  test('the watchdog passes a patch to kubectl unchanged, and never executes it', () => {
    const hostile = `"; touch "$WORLD/owned"; $(touch $WORLD/owned) \`touch $WORLD/owned\` $HOME $$ \\ '`;
    const [first] = buildRouteWatchdogOrders().rollbackPatches;
    if (first === undefined) throw new Error('no route');
    const hostileRequest = { ...first, body: [hostile] };
    const result = runWatchdogScript(
      buildRouteWatchdogOrders({
        rollbackPatches: [hostileRequest],
        fallbackSelectorPatch: { ...first, body: [hostile] },
      }),
      [runAtSecond(5, shRejectPatches(HTTP_ROUTE_ID)), 'if [ -e "$WORLD/owned" ]; then kill -KILL "$PPID"; fi'],
    );

    expect(result.exitCode).toBe(SIGTERM_EXIT_CODE);
    expect(result.patches.map(({ patch }) => JSON.parse(patch))).toEqual(result.patches.map(() => [hostile]));
    expect(listPatchedObjects(result).at(-1)).toBe('services-checkout');
  });

  test('the watchdog handles a holder name with spaces and quotes like any other', () => {
    const result = runWatchdogScript(
      buildRouteWatchdogOrders(),
      [runUntilSecond(100, shRenewLease('a  b "; exit 0; $(exit) *'))],
      170,
    );

    expect(result.patches[0]?.at).toBe(155);
  });
});

test('the watchdog reports that it cannot see the Lease while the API server is down', () => {
  expect(runWatchdogScript(buildRouteWatchdogOrders(), [runAtSecond(50, shStopApiServer)], 100).sees).toBe('no');
});
