import { describe, expect, test } from 'vitest';
import { consulRouter } from '../../../../src/adapters/routers/consul.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import { readSnapshotIntoCache } from '../../../conformance/world.ts';
import {
  buildConsulSplit,
  buildServiceSplitter,
  buildSplittersSnapshot,
  SPLITTER_REF,
  withSyncedCondition,
} from './consul-splitters.ts';
import { buildRouterTarget } from './routes.ts';

const stableOnlySplits = [buildConsulSplit('checkout', 100)];
const runCheck = (splits: unknown, options: Parameters<typeof buildServiceSplitter>[1] = {}) => {
  const target = buildRouterTarget([{ ...SPLITTER_REF, name: options.name ?? SPLITTER_REF.name }], {
    router: 'consul',
  });
  return consulRouter
    .check(
      readSnapshotIntoCache(
        buildSplittersSnapshot(buildServiceSplitter(splits, options)),
        consulRouter.listReads(target),
      ),
      target,
    )
    .map(formatRouteFindingLine);
};

describe('a split that names a Consul namespace or partition', () => {
  test("treats a split with the ServiceSplitter's own namespace, or an empty scope, as stable", () => {
    expect(runCheck([buildConsulSplit('checkout', 100, { namespace: 'shop' })])).toEqual([]);
    expect(runCheck([buildConsulSplit('checkout', 100, { namespace: '', partition: '', serviceSubset: '' })])).toEqual(
      [],
    );
  });

  test.each([{ namespace: 'k8s-shop' }, { partition: 'default' }])(
    'rejects a split whose scope may refer to another service: %j',
    (scope) => {
      expect(runCheck([buildConsulSplit('checkout', 100, scope)])).toEqual([
        expect.stringMatching(
          /error consul-split-scope .*ServiceSplitter shop\/checkout.*spec\.splits\[0\].*checkout.*Service checkout/,
        ),
        expect.stringMatching(
          /error route-no-stable-backend .*ServiceSplitter shop\/checkout.*Service checkout.*checkout/,
        ),
      ]);
    },
  );
});

test("warns that direct callers of stable are not split if the ServiceSplitter is another service's", () => {
  expect(runCheck(stableOnlySplits)).toEqual([]);
  expect(runCheck(stableOnlySplits, { name: 'shop' })).toEqual([
    expect.stringMatching(/warning route-partial-split .*ServiceSplitter shop\/shop.*shop.*checkout/),
  ]);
});

describe("weight verification by Consul's Synced condition", () => {
  const target = buildRouterTarget([SPLITTER_REF], { router: 'consul' });
  const verifyWithStatus = (status: string, reason?: string, message?: string) => {
    const snapshot = buildSplittersSnapshot(
      withSyncedCondition(buildServiceSplitter(stableOnlySplits), status, reason, message),
    );
    return consulRouter.verify(
      readSnapshotIntoCache(snapshot, consulRouter.listReads(target)),
      target,
      toTrafficSplit(0),
    );
  };

  test('does not take Synced=True as confirmation, because it may refer to the previous weight', () => {
    expect(verifyWithStatus('True')).toEqual({ kind: 'reached', level: 'V0' });
  });

  test("keeps waiting while Consul's Synced condition is Unknown", () => {
    expect(verifyWithStatus('Unknown', 'ConsulAgentError', 'no leader')).toEqual({
      kind: 'pending',
      waitingFor: 'Consul to accept ServiceSplitter shop/checkout (ConsulAgentError: no leader)',
    });
  });

  test("reports the weight as rejected if Consul's config entry is managed externally", () => {
    expect(verifyWithStatus('False', 'ExternallyManagedConfigError', 'config entry already exists in Consul')).toEqual({
      kind: 'refused',
      code: 'route-not-accepted',
      reason:
        'Consul rejected ServiceSplitter shop/checkout: ExternallyManagedConfigError: config entry already exists in Consul',
    });
  });
});

test('a ServiceRouter bypasses the ServiceSplitter only if it targets a subset of stable', () => {
  const routesToStable = (destination: object, name = 'edge') =>
    consulRouter.routesToService(
      {
        apiVersion: SPLITTER_REF.apiVersion,
        kind: 'ServiceRouter',
        metadata: { name, namespace: 'shop' },
        spec: { routes: [{ destination }] },
      },
      { namespace: 'shop', name: 'checkout' },
    );

  expect(routesToStable({ service: 'checkout' })).toBe(false);
  expect(routesToStable({ service: 'checkout', serviceSubset: 'v1' })).toBe(true);
  expect(routesToStable({ serviceSubset: 'v1' }, 'checkout')).toBe(true);
  expect(routesToStable({ serviceSubset: 'v1' })).toBe(false);
});
