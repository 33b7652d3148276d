import { describe, expect, test } from 'vitest';
import { outrankedRoutesCheck } from '../../../../src/adapters/routers/gateway-api/outranked-routes.ts';
import { type KubeObject, ObjectCache } from '../../../../src/base/kube/objects.ts';
import { createListRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import { TEST_STICKY_COOKIE } from '../../../conformance/router-sticky.ts';
import { HEADER_ROUTING } from './preview-helpers.ts';
import { buildHttpRouteRef, buildRouterTarget } from './routes.ts';

const REF = buildHttpRouteRef();
const STICKY = { sticky: TEST_STICKY_COOKIE };
const BY_QUERY = { queryParams: [{ name: 'app', value: 'admin' }] };
const BY_HEADER = { headers: [{ name: 'x-app', value: 'admin' }] };
const OLDER = { creationTimestamp: '2026-01-01T00:00:00Z' };

const buildRoute = (name: string, match: object, spec: object = {}, metadata: object = {}): KubeObject => ({
  apiVersion: REF.apiVersion,
  kind: REF.kind,
  metadata: { name, namespace: 'shop', creationTimestamp: '2026-01-02T00:00:00Z', ...metadata },
  spec: {
    parentRefs: [{ name: 'public', namespace: 'gateways' }],
    hostnames: ['shop.example'],
    rules: [{ matches: [match], backendRefs: [{ name, port: 80 }] }],
    ...spec,
  } as never,
});

const listSeverities = (other: KubeObject, changes: Partial<Target> = STICKY, controllerName = 'istio.io/gateway') => {
  const route = { ...buildRoute(REF.name, {}), status: { parents: [{ controllerName }] } };
  const listRef = createListRef(REF, other.metadata.namespace === 'shop' ? 'shop' : '');
  const cache = new ObjectCache({
    objects: new Map([[toCacheKey(REF), route]]),
    lists: new Map([[toCacheKey(listRef), [route, other]]]),
  });
  const findings = outrankedRoutesCheck.check(cache, buildRouterTarget([REF], changes));
  for (const { rule } of findings) expect(rule).toBe('route-outranks-other-route');
  return findings.map(({ severity }) => severity);
};

describe('another HTTPRoute beside a rollout with `sticky`', () => {
  test.each([
    ['matches a query parameter', buildRoute('other', BY_QUERY)],
    ['is in another namespace', buildRoute('other', BY_QUERY, {}, { namespace: 'office' })],
    ['matches one header and loses the tie', buildRoute('other', BY_HEADER)],
    ['has the same match and is older', buildRoute('other', {}, {}, OLDER)],
  ])('is an error if it %s', (_, other) => expect(listSeverities(other)).toEqual(['error']));

  test.each([
    ['has another host', buildRoute('other', BY_QUERY, { hostnames: ['admin.example'] })],
    ['has another Gateway', buildRoute('other', BY_QUERY, { parentRefs: [{ name: 'public' }] })],
    ['has its own path', buildRoute('other', { ...BY_QUERY, path: { type: 'PathPrefix', value: '/admin' } })],
    ['matches one header and wins the tie', buildRoute('other', BY_HEADER, {}, OLDER)],
  ])('is accepted if it %s', (_, other) => expect(listSeverities(other)).toEqual([]));

  test('is an error in a tie on Traefik, which ignores the age of routes', () => {
    expect(listSeverities(buildRoute('other', BY_HEADER, {}, OLDER), STICKY, 'traefik.io/gateway')).toEqual(['error']);
  });

  test('is a warning if only its listener knows its host', () => {
    expect(listSeverities(buildRoute('other', BY_QUERY, { hostnames: [] }))).toEqual(['warning']);
  });
});

test('an outranked HTTPRoute is an error with `match`, a warning with `preview`, and no finding without them', () => {
  const other = buildRoute('other', BY_QUERY);
  const preview = { headerRouting: HEADER_ROUTING, pod: null };

  expect(listSeverities(other, { preview: { ...preview, selectsRealUsers: true } })).toEqual(['error']);
  expect(listSeverities(other, { preview })).toEqual(['warning']);
  expect(listSeverities(other, {})).toEqual([]);
});
