import { expect, test } from 'vitest';
import { verifyApisixRouteStatus } from '../../../../src/adapters/routers/apisix/resources.ts';
import { contourRouter } from '../../../../src/adapters/routers/contour.ts';
import {
  checkParentsAcceptRoute,
  listRouteParents,
  verifyGatewayRouteStatus,
} from '../../../../src/adapters/routers/gateway-api/status.ts';
import { verifyGlooRouteStatus } from '../../../../src/adapters/routers/gloo/check.ts';
import { verifyIstiodAnalysis } from '../../../../src/adapters/routers/istio/check.ts';
import { openshiftRouter } from '../../../../src/adapters/routers/openshift.ts';
import { type Finding, reportTo } from '../../../../src/base/findings/finding.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import { createObjectRef, type ResourceKind } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit, type Verification } from '../../../../src/base/model/traffic.ts';
import { createRouterDriver } from '../../../conformance/router-fixture.ts';
import { createClusterSnapshot } from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import { buildObjectForRef, mapSnapshotObjects } from './weighted-backends.ts';

const metadata = { name: 'checkout', namespace: 'shop', generation: 2 };
const buildRoute = (status: object, spec = {}) => ({ ref: metadata, object: { metadata, spec, status } }) as never;
const condition = (type: string, status = 'True', observedGeneration = 2) => ({ type, status, observedGeneration });
const [ACCEPTED, RESOLVED] = [condition('Accepted'), condition('ResolvedRefs')];

/** `applied` is a pending result whose weights are in effect. */
const summarize = (verification: Verification | null): string => {
  if (verification === null) return 'accepted';
  if (verification.kind === 'reached') return verification.level;
  return verification.kind === 'pending' && verification.areWeightsApplied ? 'applied' : verification.kind;
};

test.each([
  [{ sectionName: 'https' }, { sectionName: 'http' }, 0],
  [{ sectionName: 'https' }, { sectionName: 'https' }, 1],
  [{ port: 443 }, { port: 80 }, 0],
  [{}, { name: 'internal' }, 0],
  [{}, { namespace: 'infra' }, 0],
  [{}, { kind: 'ListenerSet' }, 0],
  [{}, { group: 'networking.istio.io' }, 0],
  [{}, { group: 'gateway.networking.k8s.io', kind: 'Gateway', namespace: 'shop' }, 1],
  [{ group: '', kind: 'Service' }, { group: 'core', kind: 'Service' }, 1],
])('the parentRef %j matches a status for %j %i times', (parent, reported, count) => {
  const status = { parents: [{ parentRef: { name: 'public', ...reported } }] };
  const route = buildRoute(status, { parentRefs: [{ name: 'public', ...parent }] });
  expect(listRouteParents(route)[0]?.statuses).toHaveLength(count);
});

const CONDITIONS = {
  served: [ACCEPTED, RESOLVED],
  silent: null,
  empty: [],
  rejected: [condition('Accepted', 'False'), RESOLVED],
  undecided: [condition('Accepted', 'Unknown'), RESOLVED],
  stale: [condition('Accepted', 'True', 1), RESOLVED],
  undated: [condition('Accepted', 'True', 0), RESOLVED],
  unresolved: [ACCEPTED, condition('ResolvedRefs', 'False')],
  resolving: [ACCEPTED, condition('ResolvedRefs', 'Unknown')],
  'only accepted': [ACCEPTED],
  'resolved earlier': [ACCEPTED, condition('ResolvedRefs', 'True', 1)],
  'unresolved earlier': [ACCEPTED, condition('ResolvedRefs', 'False', 1)],
  'undated and unresolved': [condition('Accepted', 'True', 0), condition('ResolvedRefs', 'False')],
  'partly invalid': [ACCEPTED, RESOLVED, condition('PartiallyInvalid')],
  'fully valid': [ACCEPTED, RESOLVED, condition('PartiallyInvalid', 'False')],
};

const buildGatewayRoute = (conditionsByParent: readonly (object | null)[], controllerName = 'istio.io/gateway') => {
  const parentRefs = conditionsByParent.map((_, index) => ({ name: `gateway-${index}` }));
  const parents = parentRefs.map((parentRef, index) => ({
    parentRef,
    controllerName,
    conditions: conditionsByParent[index],
  }));
  return buildRoute({ parents: parents.filter(({ conditions }) => conditions !== null) }, { parentRefs });
};

test.each([
  ['served', 'fully valid', 'accepted', 0, 0],
  ['served', 'silent', 'pending', 1, 1],
  ['served', 'empty', 'pending', 1, 1],
  ['served', 'undecided', 'pending', 1, 1],
  ['served', 'undated', 'V0', 0, 0],
  ['served', 'resolving', 'pending', 0, 0],
  ['served', 'only accepted', 'pending', 0, 0],
  ['served', 'resolved earlier', 'pending', 0, 0],
  ['served', 'unresolved earlier', 'pending', 1, 0],
  ['served', 'undated and unresolved', 'pending', 1, 0],
  ['served', 'partly invalid', 'pending', 1, 0],
  ['undated', 'unresolved', 'applied', 1, 0],
  ['unresolved', 'stale', 'pending', 1, 0],
  ['stale', 'rejected', 'refused', 1, 1],
] as const)(
  'the statuses "%s" and "%s" give %s, with %i errors before the start and %i after',
  (first, second, result, ...errors) => {
    const route = buildGatewayRoute([CONDITIONS[first], CONDITIONS[second]]);
    const countErrors = (isStarted: boolean) => {
      const findings: Finding[] = [];
      checkParentsAcceptRoute(route, isStarted, reportTo(findings));
      return findings.filter(({ rule }) => rule === 'route-not-accepted').length;
    };
    expect(summarize(verifyGatewayRouteStatus(route))).toBe(result);
    expect([false, true].map(countErrors)).toEqual(errors);
  },
);

test.each([
  ['konghq.com/kic', [condition('Programmed')], 'accepted'],
  ['konghq.com/kic', [condition('Programmed', 'True', 1)], 'pending'],
  ['konghq.com/kic', [condition('Programmed', 'Unknown')], 'pending'],
  ['konghq.com/kic', [], 'V0'],
  ['io.cilium/gateway-controller', [], 'V0'],
])('a route that %s accepts with %j gives %s', (controller, more, result) => {
  expect(summarize(verifyGatewayRouteStatus(buildGatewayRoute([[ACCEPTED, RESOLVED, ...more]], controller)))).toBe(
    result,
  );
});

test.each([
  ['Accepted', 1, 'accepted'],
  ['Accepted', 3, 'applied'],
  ['Warning', 'Rejected', 'refused'],
  [1, 2, 'refused'],
])('two Gloo installations in the states %s and %s give %s', (first, second, result) => {
  const route = buildRoute({ statuses: { east: { state: first }, west: { state: second } } });
  expect(summarize(verifyGlooRouteStatus(route))).toBe(result);
});

test.each([
  ['Error', 'IST0106', '2', 'refused'],
  ['ERROR', 'IST0106', '1', 'accepted'],
  ['WARNING', 'IST0106', '2', 'accepted'],
])("istiod's second message, %s %s for generation %s of 2, gives %s", (level, code, observedGeneration, result) => {
  const validationMessages = [
    { level: 'ERROR', type: { code: 'IST0101' } },
    { level, type: { code } },
  ];
  expect(summarize(verifyIstiodAnalysis(buildRoute({ observedGeneration, validationMessages })))).toBe(result);
});

test.each([
  [[], 'V0'],
  [[condition('ResourcesAvailable')], 'accepted'],
  [[condition('Accepted', 'True', 1)], 'pending'],
  [[condition('ResourcesAvailable'), condition('Accepted', 'False')], 'refused'],
])("APISIX's conditions %j give %s", (conditions, result) => {
  expect(summarize(verifyApisixRouteStatus(buildRoute({ conditions })))).toBe(result);
});

const verifyWithRouter = (router: typeof contourRouter, type: ResourceKind, spec: object, status: object) => {
  const ref = createObjectRef(type, 'shop', 'checkout');
  const target = buildRouterTarget([ref]);
  const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
  const driver = createRouterDriver({ router, target, written: [ref] }, guard);
  const { world, original } = driver.start(createClusterSnapshot([{ ref, object: buildObjectForRef(ref, spec) }]));
  const reported = mapSnapshotObjects(driver.set(world, 1000, original), (object) => ({
    ...object,
    metadata: { ...object.metadata, ...metadata },
    status,
  }));
  return summarize(router.verify(driver.read(reported), target, toTrafficSplit(1000), original));
};

test.each([
  ['ServiceUnresolvedReference', 'applied'],
  ['SecretNotValid', 'refused'],
])("a missing Service and Contour's error %s give %s", (reason, result) => {
  const type = { apiVersion: 'projectcontour.io/v1', kind: 'HTTPProxy', plural: 'httpproxies' };
  const spec = { routes: [{ services: [{ name: 'checkout', port: 80 }] }] };
  const errors = [{ reason: 'ServiceUnresolvedReference' }, { reason }];
  const status = { conditions: [{ ...condition('Valid', 'False'), errors }] };
  expect(verifyWithRouter(contourRouter, type, spec, status)).toBe(result);
});

test.each([
  ['Unknown', 'V0'],
  ['False', 'refused'],
])('Admitted=%s from a second OpenShift router gives %s', (second, result) => {
  const type = { apiVersion: 'route.openshift.io/v1', kind: 'Route', plural: 'routes' };
  const spec = { to: { kind: 'Service', name: 'checkout', weight: 100 } };
  const ingress = ['True', second].map((status) => ({ conditions: [condition('Admitted', status)] }));
  expect(verifyWithRouter(openshiftRouter, type, spec, { ingress })).toBe(result);
});
