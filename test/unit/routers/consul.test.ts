import { describe, expect, test } from 'vitest';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { consulRouter } from '../../../src/routers/consul.ts';
import { lineOf } from '../../conformance/router-fixture.ts';
import { seenOf } from '../../conformance/world.ts';
import { entry, SPLITTER, splitter, synced, worldOfSplitters } from './consul-splitters.ts';
import { targetOf } from './routes.ts';

const own = [entry('checkout', 100)];
const checked = (splits: unknown, options: Parameters<typeof splitter>[1] = {}) => {
  const target = targetOf([{ ...SPLITTER, name: options.name ?? SPLITTER.name }], { router: 'consul' });
  return consulRouter
    .check(seenOf(worldOfSplitters(splitter(splits, options)), consulRouter.reads(target)), target)
    .map(lineOf);
};

describe('an entry that names a place in Consul', () => {
  test('is stable’s in the namespace of the splitter', () => {
    expect(checked([entry('checkout', 100, { namespace: 'shop' })])).toEqual([]);
    expect(checked([entry('checkout', 100, { namespace: '', partition: '', serviceSubset: '' })])).toEqual([]);
  });

  test.each([{ namespace: 'k8s-shop' }, { partition: 'default' }])('is told where it may be another: %j', (place) => {
    expect(checked([entry('checkout', 100, place)])).toEqual([
      expect.stringMatching(
        /error consul-split-scope .*ServiceSplitter shop\/checkout.*spec\.splits\[0\].*checkout.*Service checkout/,
      ),
      expect.stringMatching(
        /error route-no-stable-backend .*ServiceSplitter shop\/checkout.*Service checkout.*checkout/,
      ),
    ]);
  });
});

test('a splitter of another service leaves those who call stable itself with it, which is said', () => {
  expect(checked(own)).toEqual([]);
  expect(checked(own, { name: 'shop' })).toEqual([
    expect.stringMatching(/warning route-partial-split .*ServiceSplitter shop\/shop.*shop.*checkout/),
  ]);
});

describe('what Consul says of a weight', () => {
  const target = targetOf([SPLITTER], { router: 'consul' });
  const verdict = (status: string, reason?: string, message?: string) => {
    const world = worldOfSplitters(synced(splitter(own), status, reason, message));
    return consulRouter.verify(seenOf(world, consulRouter.reads(target)), target, toWeightOnlyTraffic(0));
  };

  test('confirms nothing, as it may be about the one before', () => {
    expect(verdict('True')).toEqual({ kind: 'reached', rung: 'V0' });
  });

  test('is waited for where it is asked again', () => {
    expect(verdict('Unknown', 'ConsulAgentError', 'no leader')).toEqual({
      kind: 'pending',
      waitingFor: 'Consul to accept ServiceSplitter shop/checkout (ConsulAgentError: no leader)',
    });
  });

  test('is final where the splitter is managed elsewhere', () => {
    expect(verdict('False', 'ExternallyManagedConfigError', 'config entry already exists in Consul')).toEqual({
      kind: 'refused',
      code: 'route-not-accepted',
      reason:
        'Consul rejected ServiceSplitter shop/checkout: ExternallyManagedConfigError: config entry already exists in Consul',
    });
  });
});

test('a ServiceRouter leads past the splitter only by a subset', () => {
  const leads = (destination: object, name = 'edge') =>
    consulRouter.routesToService(
      {
        apiVersion: SPLITTER.apiVersion,
        kind: 'ServiceRouter',
        metadata: { name, namespace: 'shop' },
        spec: { routes: [{ destination }] },
      },
      { namespace: 'shop', name: 'checkout' },
    );

  expect(leads({ service: 'checkout' })).toBe(false);
  expect(leads({ service: 'checkout', serviceSubset: 'v1' })).toBe(true);
  expect(leads({ serviceSubset: 'v1' }, 'checkout')).toBe(true);
  expect(leads({ serviceSubset: 'v1' })).toBe(false);
});
