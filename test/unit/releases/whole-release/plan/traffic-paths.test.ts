import { expect, test } from 'vitest';
import { routers } from '../../../../../src/adapters/routers/index.ts';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { withLastAppliedAnnotation } from '../../../../../src/releases/whole-release/objects/apply.ts';
import type { PlannedObject } from '../../../../../src/releases/whole-release/plan/compare.ts';
import { removesRouteBackend } from '../../../../../src/releases/whole-release/plan/service-ports.ts';
import { planTrafficCheck } from '../../../../../src/releases/whole-release/plan/traffic-paths.ts';
import {
  changed,
  created,
  object,
  service,
  setUp,
  toId,
  toRef,
  unchanged,
  unwrap,
  withMetadata,
  workload,
} from './fixtures.ts';

const [WEB, API] = [workload('Deployment/web'), workload('Deployment/api')];
const route = (name: string) =>
  object(`HTTPRoute/${name}`, {
    spec: { parentRefs: [{ name: 'gateway' }], rules: [{ backendRefs: [{ name, port: 80 }] }] },
  });
const backend = { service: { name: 'api', port: { number: 80 } } };
const INGRESS = object('Ingress/api', { spec: { rules: [{ http: { paths: [{ path: '/', backend }] } }] } });
const APPLIED_ROUTE = withLastAppliedAnnotation(route('api'));
const [ERROR, WARNING] = ['error traffic-path-broken', 'warning traffic-path-broken'];

const planTraffic = async ({
  live = [] as KubeObject[],
  items = [] as PlannedObject[],
  deleted = [] as string[],
  via = 'apply',
  spec = {},
  canaries = [] as object[],
}) => {
  const ready = [WEB, API].map((app) => ({ ...app, status: { readyReplicas: 2, availableReplicas: 2 } }));
  const { planning, findings, report } = setUp(
    [...ready, service('web'), service('api'), route('web'), ...live],
    spec,
    { routers },
  );
  const changes = [...items, ...deleted.map((id) => ({ ref: toRef(id), action: 'delete' }))];
  const release = { items, hooks: [], canaries, plan: { via, changes } };
  const { trafficCheck, outOfService = [] } = unwrap(await planTrafficCheck(planning, release as never, report));
  return {
    findings: [...new Set(findings.map(({ severity, rule }) => `${severity} ${rule}`))],
    checked: trafficCheck?.entries.map(toId).sort() ?? [],
    outOfService: outOfService.map(({ deployment }) => deployment),
  };
};
type Row = [string, Parameters<typeof planTraffic>[0], string[]];

test.each<Row>([
  ['accepts a Service that stays', {}, []],
  ['warns of an applied route that the files dropped', { live: [APPLIED_ROUTE] }, [WARNING]],
  ['rejects a route that was never applied', { live: [route('api')] }, [ERROR]],
  ['rejects an applied Ingress that is not pruned', { live: [withLastAppliedAnnotation(INGRESS)] }, [ERROR]],
  ['rejects a route that is still in the files', { live: [APPLIED_ROUTE], items: [unchanged(APPLIED_ROUTE)] }, [ERROR]],
  [
    'tells a route from a Service of its name',
    { live: [APPLIED_ROUTE], items: [unchanged(service('api'))] },
    [WARNING],
  ],
  ['rejects an applied route beside a chart', { live: [APPLIED_ROUTE], via: 'helm' }, [ERROR]],
  ['rejects a route whose workload stays', { live: [APPLIED_ROUTE], deleted: ['Service/api'] }, [ERROR]],
  [
    'rejects a route if one of its two workloads stays',
    { live: [APPLIED_ROUTE, withMetadata(API, { name: 'api-2' })], deleted: ['Deployment/api', 'Service/api'] },
    [ERROR],
  ],
])('the removal of a component %s', async (_, release, expected) => {
  expect((await planTraffic({ deleted: ['Deployment/api'], ...release })).findings).toEqual(expected);
});

const BREAKS = { items: [changed(service('web'), service('web', 'typo'))] };
const OUTAGE = { live: [service('web', 'typo')] };

test.each<Row>([
  ['rejects a hotfix that breaks a path', { ...BREAKS, spec: { skipsAnalysis: true } }, [ERROR]],
  ['rejects an analysed rollback that breaks a path', { ...BREAKS, spec: { command: 'rollback' } }, [ERROR]],
  ['only warns a fast rollback', { ...BREAKS, spec: { command: 'rollback', skipsAnalysis: true } }, [WARNING]],
  ['rejects a release that leaves an outage', OUTAGE, ['error stable-unreachable']],
  ['leaves an outage to the checks of the canary', { ...OUTAGE, canaries: [{}] }, []],
  ['warns a rollback of an outage', { ...OUTAGE, spec: { command: 'rollback' } }, ['warning stable-unreachable']],
  ['warns a hotfix', { ...OUTAGE, canaries: [{}], spec: { skipsAnalysis: true } }, ['warning stable-unreachable']],
  ['warns of a new route without a backend', { items: [created(route('later'))] }, [WARNING]],
  ["ignores another app's broken route", { live: [route('later')], spec: { command: 'rollback' } }, []],
])('the traffic check %s', async (_, release, expected) => {
  expect((await planTraffic(release)).findings).toEqual(expected);
});

const OWN = ['HTTPRoute/web', 'Service/web'];

test.each<Row>([
  ["the app's paths only", {}, OWN],
  [
    'the path to another workload that changes',
    { items: [changed(API, workload('Deployment/api', { image: 'shop:2' }))] },
    [...OWN, 'Service/api'],
  ],
  ['a broken path', { ...BREAKS, spec: { clusterOptions: { allow: ['Service/api'] } } }, OWN],
  ['no broken path that is allowed', { ...BREAKS, spec: { clusterOptions: { allow: ['Service/web'] } } }, []],
])('after its last write, a release follows %s', async (_, release, expected) => {
  expect((await planTraffic(release)).checked).toEqual(expected.toSorted());
});

test.each<Row>([
  ['scaling to 0', { items: [changed(WEB, workload('Deployment/web', { replicas: 0 }))] }, ['web']],
  ['deleting the route', { deleted: ['HTTPRoute/web'] }, ['web']],
  ['deleting the only Service', { deleted: ['Service/api'], spec: { groupDeployments: ['web', 'api'] } }, ['api']],
  ["deleting another app's Service", { deleted: ['Service/api'] }, []],
  ['a wrong selector', BREAKS, []],
])('decides whether %s ends the service on purpose', async (_, release, expected) => {
  expect((await planTraffic(release)).outOfService).toEqual(expected);
});

const toPorts = (name: string, ...ports: number[]) =>
  changed(service(name, 'web', [80, 81]), service(name, 'web', ports));

test.each([
  ['dropping its second port', [toPorts('admin', 80), toPorts('web', 80)], [], true],
  ['adding a port', [toPorts('web', 82, 81, 80)], [], false],
  ['dropping ports of other Services', [toPorts('admin', 80), toPorts('web/other', 80)], [], false],
  ['deleting its Service', [], ['Secret/a', 'Service/web'], true],
  ['deleting other objects', [], ['Secret/web', 'Service/api', 'Service/web/other'], false],
])("decides whether %s removes the route's backend", (_, items, deleted, expected) => {
  const changes = [...items, ...deleted.map((id) => ({ ref: toRef(id), action: 'delete' }))];
  expect(
    removesRouteBackend({ items, plan: { changes } } as never, { namespace: 'shop', service: 'web' } as never, WEB),
  ).toBe(expected);
});
