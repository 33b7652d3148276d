import { expect, test } from 'vitest';
import type { PlannedObject } from '../../../../../src/releases/whole-release/plan/compare.ts';
import {
  checkHooksReplacingStableConfig,
  planMigrations,
  withTestedHooksDeferred,
} from '../../../../../src/releases/whole-release/plan/jobs.ts';
import { type OrderingInput, orderReleaseObjectChanges } from '../../../../../src/releases/whole-release/plan/order.ts';
import { toPlanWithoutCanary } from '../../../../../src/releases/whole-release/plan/plan.ts';
import { findPermissiveNewPolicies } from '../../../../../src/releases/whole-release/plan/prerequisites.ts';
import {
  changed,
  created,
  object,
  refOf,
  service,
  setUp,
  toId,
  toRef,
  unchanged,
  unwrap,
  workload,
} from './fixtures.ts';

const STABLES = [workload('Deployment/api', { image: 'api:1' }), workload('Deployment/web', { reads: ['env'] })];
const edited = (id: string, fields = {}, metadata = {}) =>
  changed(
    object(id, { data: { a: 'MQ==' }, ...fields }, metadata),
    object(id, { data: { a: 'Mg==' }, ...fields }, metadata),
  );
const ENV = edited('ConfigMap/env');
const worker = (image: string, name = 'db') => workload(`Deployment/${name}`, { image, reads: ['env'] });
const order = (fields: Partial<OrderingInput>) =>
  orderReleaseObjectChanges({
    items: [],
    stablesAfterRelease: STABLES,
    liveStables: STABLES,
    namedDeployments: [],
    isLeftOver: ({ metadata }) => metadata.name === 'leftover',
    namespace: 'shop',
    migrations: [],
    configHooks: [],
    permissivePolicies: [],
    routeKinds: [toRef('HTTPRoute')],
    rolloutId: 'R1',
    ...fields,
  });

test.each<[string, string, PlannedObject, ...PlannedObject[]]>([
  ['a new Secret', 'create before', created(object('Secret/env'))],
  ['new config that stable already refers to', 'create canary', created(ENV.afterRelease)],
  ['an unchanged leftover', 'update before', unchanged(object('Secret/leftover'))],
  ['config that the second stable reads', 'update canary', ENV],
  ['a Secret with the name of that config', 'update after', edited('Secret/env')],
  ['config of that name in another namespace', 'update after', edited('ConfigMap/env/other')],
  ['a new Service of stable', 'create after', created(service('admin', 'web'))],
  ['a new Service of a backend', 'create before', created(service('db'))],
  ['a new backend', 'create before', created(worker('redis:7')), created(service('db'))],
  ['a new workload without a Service', 'create after', created(worker('redis:7')), created(service('cache'))],
  ["a new workload with the app's image", 'create after', created(worker('shop:2')), created(service('db'))],
  [
    'a backend of changed config',
    'create before,restart after',
    created(worker('redis:7')),
    created(service('db')),
    ENV,
  ],
  ['a new NetworkPolicy', 'create after', created(object('NetworkPolicy/a'))],
  ['a Service that gains a port', 'update after', changed(service('web'), service('web', 'web', [80, 81]))],
  ['a Service that loses a port', 'update last', changed(service('web', 'web', [80, 81]), service('web'))],
  ['a route', 'create last', created(object('HTTPRoute/a'))],
  ['an autoscaler', 'create last', created(object('ScaledObject/a'))],
  ['a worker that reads changed config', 'restart after', unchanged(worker('shop:1')), edited('Secret/a'), ENV],
  ['a worker whose pods change anyway', 'update after', changed(worker('shop:1'), worker('shop:2')), ENV],
  ['a worker in another namespace', '', unchanged(worker('shop:1', 'db/other')), ENV],
  ['a database that reads changed config', '', unchanged(worker('redis:7')), ENV],
])('plans %s as "%s"', (_, expected, item, ...others) => {
  const changes = order({ items: [...others, item] }).changes.filter(({ ref }) => ref === item.ref);
  expect(changes.map(({ action, when }) => `${action} ${when}`).join()).toBe(expected);
});

test('writes prerequisites first and workloads last', () => {
  const ids = ['Namespace/a', 'ServiceAccount/a', 'Secret/a', 'Service/a', 'Job/a'];
  const { changes } = order({ items: ids.toReversed().map((id) => created(object(id))) });
  expect(changes.map(({ ref }) => toId(ref))).toEqual(ids);
});

const COPY = { kind: 'ConfigMap', name: 'env', copy: 'env-canary-r1' } as const;

test.each<[string, Partial<OrderingInput>, object[]]>([
  ['only the config that it reads', { items: [edited('Secret/env'), edited('ConfigMap/env/other'), ENV] }, [COPY]],
  ['config that a migration reads', { items: [ENV], stablesAfterRelease: [], migrations: STABLES }, [COPY]],
  ['a hook that both versions read', { configHooks: [ENV] }, [{ ...COPY, isHook: true }]],
  ['no hook that only the new version reads', { configHooks: [ENV], liveStables: [] }, []],
  ['no immutable hook', { configHooks: [edited('ConfigMap/env', { immutable: true })] }, []],
])('the canary gets a copy of %s', (_, fields, copies) => {
  expect(order(fields).configCopies).toEqual(copies);
});

const change = (id: string, action: string, when: string) => ({ ref: toRef(id), action, when });

test.each([
  ['`apply` still writes early', { via: 'apply', migrations: [] }, 'Secret before,ConfigMap after,Deployment after'],
  ['Helm writes everything', {}, 'Secret after,ConfigMap after,Deployment after'],
  ['data hooks use the copy', { helm: { hasHookWithData: true } }, 'Secret before,ConfigMap canary,Deployment after'],
  ['a rollback uses the copy', { helm: { rollbackTo: 1 } }, 'Secret before,ConfigMap canary,Deployment after'],
  ['a migration gets its Secret', { migrations: [{}] }, 'Secret before,ConfigMap after,Deployment after'],
  ['a leftover is adopted early', { changes: [change('Secret/a', 'update', 'before')] }, 'Secret before'],
  ['`followers` leaves stable alone', { via: 'followers' }, 'Secret before,ConfigMap after'],
])('without a canary, %s', (_, fields, expected) => {
  const changes = [
    change('Deployment/web', 'update', 'canary'),
    change('Secret/web', 'create', 'before'),
    change('ConfigMap/env', 'update', 'canary'),
  ];
  const plan = { via: 'helm', changes, migrations: [{ isHook: true }], configCopies: [{ ...COPY, isHook: true }] };
  const direct = toPlanWithoutCanary({ ...plan, ...fields } as never, ['api', 'web']);
  expect(direct.changes.map(({ ref, when }) => `${ref.kind} ${when}`).join()).toBe(expected);
});

const job = (name: string, syncPhaseIndex: number, wave: string, runsOnReleases = 'all') => ({
  object: object(`Job/${name}`, {}, { annotations: { 'argocd.argoproj.io/sync-wave': wave } }),
  when: 'before',
  annotation: { syncPhaseIndex, runsOnReleases },
});

test.each([
  ['a first', [], ['install', 'c', 'd', 'b', 'a']],
  ['a later', STABLES, ['c', 'd', 'b', 'a']],
])('%s release runs its hooks by phase, wave and name, and then `migrations`', (_, live, hooks) => {
  const { planning } = setUp(live, {}, { getHelmClient: () => null });
  const always = [job('a', 1, '0'), job('b', 0, '10'), job('d', 0, '9'), job('c', 0, '9')];
  const migrations = [
    { object: object('Job/file') },
    ...always,
    job('install', 0, '-1', 'first'),
    job('x', 0, '0', 'none'),
  ];
  const planned = planMigrations(planning, { digest: 'digest', migrations } as never, refOf).migrations;
  expect(planned.map(({ ref, idempotencyKey }) => `${ref.name} ${idempotencyKey}`)).toEqual([
    ...hooks.map((name) => `${name} R1-before`),
    'file digest',
  ]);
  for (const { ref, index } of planned) expect(migrations[index]?.object.metadata.name).toBe(ref.name);
});

const policy = (name: string, app: string, ...policyTypes: string[]) =>
  object(`NetworkPolicy/${name}`, { spec: { podSelector: { matchLabels: { app } }, policyTypes } });

test.each([
  ['selects no pod', policy('new', 'db', 'Ingress'), true],
  ['selects pods that are isolated already', policy('new', 'web', 'Ingress'), true],
  ['isolates a second direction', policy('new', 'web', 'Ingress', 'Egress'), false],
  ['isolates another Deployment', policy('new', 'api', 'Ingress'), false],
  ['isolates a bare pod', policy('new', 'debug', 'Ingress'), false],
  ['is in another namespace', policy('new/other', 'db', 'Ingress'), false],
])('decides whether a new NetworkPolicy that %s may precede the canary', async (_, next, expected) => {
  const pod = object('Pod/a', {}, { labels: { app: 'debug' } });
  const { planning } = setUp([...STABLES, pod, policy('old', 'web', 'Ingress')]);
  expect(unwrap(await findPermissiveNewPolicies(planning, {}, [created(next)])).length > 0).toBe(expected);
});

test.each([
  ['ConfigMap/env', 'before', true, ['after']],
  ['ConfigMap/env', 'after', true, []],
  ['ConfigMap/env', 'before', false, ['before']],
  ['Secret/env', 'before', true, ['before']],
])('defers only a hook that is tested in a copy: %s, %s, %s', (id, when, isHook, expected) => {
  const copies = [
    { ...COPY, name: 'other' },
    { ...COPY, isHook },
  ];
  const hooks = withTestedHooksDeferred([{ ref: toRef(id), when }] as never, copies as never);
  expect(hooks.map((hook) => hook.when)).toEqual(expected);
});

test.each([
  ['warns of a hook that changes the config of stable early', ENV, 'before', ['helm-hook-changes-config']],
  ['accepts a hook that changes it after the canary', ENV, 'after', []],
  ['accepts a hook with the same content', unchanged(ENV.afterRelease), 'before', []],
  ['accepts a hook that stable does not read', edited('Secret/env'), 'before', []],
])('%s', (_, hook, when, rules) => {
  const { findings, report } = setUp([]);
  const migrations = [
    { ref: toRef('Job/env'), when: 'before' },
    { ref: hook.ref, when },
  ];
  checkHooksReplacingStableConfig(STABLES, [hook], migrations as never, report);
  expect(findings.map(({ rule }) => rule)).toEqual(rules);
});
