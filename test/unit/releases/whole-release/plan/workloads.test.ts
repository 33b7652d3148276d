import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { computePodTemplateDigest } from '../../../../../src/releases/whole-release/objects/record.ts';
import { findAutoscaledWorkloads } from '../../../../../src/releases/whole-release/plan/autoscaled.ts';
import type { PlannedObject } from '../../../../../src/releases/whole-release/plan/compare.ts';
import { buildImageUpdateForOtherWorkloads } from '../../../../../src/releases/whole-release/plan/followers.ts';
import { planMovingTags } from '../../../../../src/releases/whole-release/plan/moving-tags.ts';
import { findNamedDeployments, planCanary } from '../../../../../src/releases/whole-release/plan/named-deployments.ts';
import {
  checkReleasedByOtherStep,
  findAffectedOtherDeployments,
} from '../../../../../src/releases/whole-release/plan/other-deployments.ts';
import { listScaleUps } from '../../../../../src/releases/whole-release/plan/scale-ups.ts';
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
  withMetadata,
  withRecord,
  workload,
} from './fixtures.ts';

const web = (replicas: number | null) => workload('Deployment/web', { replicas });
const HPA = 'HorizontalPodAutoscaler/a';
const scaler = (id: string, target = 'Deployment/web', bounds = {}) =>
  object(id, { spec: { scaleTargetRef: toRef(target), ...bounds } });
const KEDA_HPA = withMetadata(scaler(HPA), { ownerReferences: [{ ...toRef('ScaledObject/b'), controller: true }] });
const KEDA_WITHOUT_KIND = object('ScaledObject/a', { spec: { scaleTargetRef: { name: 'web' } } });
const DROPPED = { installedObjects: [workload('StatefulSet/web', { replicas: null }), web(2)] };

test.each<
  [
    string,
    { live?: KubeObject[]; added?: KubeObject[]; deleted?: string[]; next?: KubeObject; release?: object },
    boolean,
  ]
>([
  ['the second HPA targets it', { live: [scaler(`${HPA}2`, 'Deployment/api'), scaler(HPA)] }, true],
  ['HPAs target others', { live: [scaler(`${HPA}2`, 'Deployment/api'), scaler(HPA, 'StatefulSet/web')] }, false],
  ['its HPA is deleted', { deleted: ['Secret/a', HPA] }, false],
  ['other objects are deleted', { deleted: ['Secret/a', `${HPA}2`, `${HPA}/other`] }, true],
  ['the owner of its HPA is deleted', { live: [KEDA_HPA], deleted: ['ScaledObject/b'] }, false],
  ['it gets a ScaledObject', { live: [], added: [scaler('ScaledObject/a')] }, true],
  ['its ScaledObject omits the kind', { live: [], added: [KEDA_WITHOUT_KIND] }, true],
  ['another namespace gets one', { live: [], added: [scaler('ScaledObject/a/other')] }, false],
  ['it is in another namespace', { next: workload('Deployment/web/other') }, false],
  ['the files never set `replicas`', { next: web(null) }, false],
  ['the chart drops `replicas`', { next: web(null), release: DROPPED }, true],
  ['server-side apply drops it', { next: web(null), release: { ...DROPPED, helm: { isServerSide: true } } }, false],
])("decides whether to protect a workload's size if %s", async (_, row, expected) => {
  const { live = [scaler(HPA)], added = [], deleted = [], next = web(2), release = {} } = row;
  const items = [changed(web(9), next), ...added.map(created)];
  const result = await findAutoscaledWorkloads(setUp(live).planning, release as never, items, deleted.map(toRef));
  expect(unwrap(result)).toEqual(expected ? [items[0]] : []);
});

const bounds = (minReplicas: number, maxReplicas: number) => ({ minReplicas, maxReplicas });
const hpa = (min: number, max: number, id = HPA) => scaler(id, 'Deployment/web', bounds(min, max));
const TO_5 = { ref: toRef('Deployment/web'), from: { replicas: 2 }, to: { replicas: 5 } };
const hpaTo = (min: number, max: number) => ({ ref: toRef(HPA), from: bounds(1, 3), to: bounds(min, max) });

test.each<[string, number, { items?: PlannedObject[]; live?: KubeObject[]; autoscaled?: string[] }, object[]]>([
  ['the same size', 2, {}, []],
  ['more replicas', 5, { autoscaled: ['StatefulSet/web', 'Deployment/api'] }, [TO_5]],
  ['more replicas beside an autoscaler', 5, { autoscaled: ['Deployment/api', 'Deployment/web'] }, []],
  ['a higher minimum', 7, { items: [changed(hpa(1, 3), hpa(5, 9))] }, [hpaTo(5, 9), TO_5]],
  ['a new ScaledObject', 2, { items: [created(scaler('ScaledObject/a', undefined, { minReplicaCount: 5 }))] }, [TO_5]],
  ['an HPA in another namespace', 2, { items: [created(hpa(5, 9, `${HPA}/other`))] }, []],
  ["another Deployment's HPA", 2, { items: [created(scaler(HPA, 'Deployment/api', bounds(5, 9)))] }, []],
  ['a deleted HPA', 5, { live: [scaler(`${HPA}2`, 'Deployment/api'), hpa(1, 3)] }, [hpaTo(5, 5), TO_5]],
  ['an HPA that KEDA owns', 5, { live: [KEDA_HPA] }, [TO_5]],
])('plans the scale-up for %s', (_, replicas, { items = [], live = [], autoscaled = [] }, expected) => {
  const release = { items, plan: { autoscaledWorkloads: autoscaled.map(toRef) } };
  const canary = { ref: TO_5.ref, stable: web(2), stableAfterRelease: web(replicas), restartsStable: false };
  expect(listScaleUps(release as never, canary, { list: () => live } as never)).toEqual(expected);
});

test.each([
  ['deploy/api, statefulsets.apps/web deploy/api', ['Deployment/api', 'StatefulSet/web']],
  ['part=shop', ['Deployment/api', 'StatefulSet/web']],
  ...['part=blog', 'deploy/api,deploy/db', 'deploy/gone', 'service/api'].map((text): [string, string[]] => [
    text,
    ['follower-invalid'],
  ]),
])('`followers: %s` gives %j', async (followers, expected) => {
  const apps = ['Deployment/web', 'Deployment/api', 'StatefulSet/web', 'StatefulSet/api/other'].map((id) =>
    workload(id),
  );
  const live = [...apps, workload('Deployment/db', { image: 'redis:7' })].map((app) =>
    withMetadata(app, { labels: { part: 'shop' } }),
  );
  const { planning } = setUp(live, { images: [{ image: 'shop:2' }] }, { spec: { followers } });
  const result = await buildImageUpdateForOtherWorkloads(planning, {} as never);
  expect(result.ok ? result.value.objects.map(refOf).map(toId) : result.problem.map(({ rule }) => rule)).toEqual(
    expected,
  );
});

const app = (id: string, image = 'shop:1') => workload(id, { image, reads: ['env'] });
const upgraded = (id: string) => changed(app(id), app(id, 'shop:2'));

test.each([
  ['Deployment/api', ['api'], ['api'], ['worker']],
  ['Deployment/worker', ['worker'], [], ['api']],
  ['Deployment/web', [], [], ['api', 'worker']],
  ['Deployment/api/other', [], [], ['api', 'worker']],
  ['StatefulSet/api', [], [], ['api', 'worker']],
])('a new version of %s leaves %j untested, %j serving and %j on old config', (id, untested, serving, stale) => {
  const apps = ['web', 'api', 'worker'].map((name) => app(`Deployment/${name}`));
  const { planning, report } = setUp([...apps, workload('Deployment/db'), service('web'), service('api')]);
  const effects = { items: [upgraded(id)], changes: [], changedConfig: ['Secret/a', 'ConfigMap/env'].map(toRef) };
  expect(findAffectedOtherDeployments(planning, effects, report)).toMatchObject({
    untested: untested.map((name) => ({ name })),
    untestedServices: serving,
    staleReaders: stale.map((name) => ({ name })),
  });
});

test.each([
  ['a canary for a new image', [unchanged(app('Deployment/web/other')), upgraded('Deployment/web')], [], false],
  ['a restart for its config', [unchanged(app('Deployment/web'))], ['Secret/a', 'ConfigMap/env'], true],
  ['no canary for other config', [unchanged(app('Deployment/web'))], ['Secret/env'], undefined],
  ['no canary for a StatefulSet of its name', [upgraded('StatefulSet/web')], [], undefined],
])('stable gets %s', (_, items, config, restartsStable) => {
  const { planning } = setUp([app('Deployment/api'), app('Deployment/web')]);
  const canaries = findNamedDeployments(planning, items).map((named) =>
    planCanary(planning, { via: 'apply' } as never, named, config.map(toRef)),
  );
  expect(canaries.map((canary) => canary?.restartsStable)).toEqual([restartsStable]);
});

const toDigest = (day: number) => `sha256:${String(day).repeat(64)}`;
const pod = (day: number, metadata = {}) => {
  const containers = [
    { name: 'proxy', image: 'envoy:1.30.1', imageID: `envoy@${toDigest(0)}` },
    { name: 'web', image: 'shop:latest', imageID: `shop@${toDigest(day)}` },
  ];
  const fields = { spec: { containers }, status: { containerStatuses: containers } };
  return object(`Pod/${day}`, fields, { labels: { app: 'web' }, creationTimestamp: `2025-01-0${day}`, ...metadata });
};

test.each([
  ['the oldest pod', [pod(2), pod(1), pod(3)], 1],
  ['no terminating pod', [pod(1, { deletionTimestamp: '2025-01-09' }), pod(2)], 2],
  ["no other app's pod", [pod(1, { labels: { app: 'api' } }), pod(2)], 2],
  ['no pod that has not started', [{ ...pod(1), status: {} }, pod(2)], 2],
])('records the build of a moving tag from %s', async (_, pods, day) => {
  const { planning, report } = setUp(pods);
  const canaries = [{ stable: app('Deployment/web', 'shop:latest') }];
  const result = await planMovingTags(
    planning,
    { plan: {}, items: [], namedDeployments: [], canaries } as never,
    report,
  );
  expect(result).toEqual({ previousBuilds: [{ image: 'shop:latest', digest: toDigest(day) }] });
});

test.each<[string, { spec?: object; version?: object; release?: object; serves?: string }, string[]]>([
  ['fails a step with nothing left to test', {}, ['error']],
  ['fails a step with the same files', { release: { hasChanges: true, plan: { digest: 'old' } } }, ['error']],
  ['warns a step with its own changes', { release: { hasChanges: true } }, ['warning']],
  ['warns a step that names both', { spec: { groupDeployments: ['web', 'api'] } }, ['warning']],
  ['warns a worker', { serves: 'api' }, ['warning']],
  ['does not stop a rollback', { spec: { command: 'rollback' } }, []],
  ['is ignored once it is replaced', { version: { template: 'earlier' } }, []],
  ["is ignored if it is another Deployment's", { version: { name: 'db' } }, []],
])('a version that another step released untested %s', (_, { spec, version, release, serves = 'web' }, severities) => {
  const live = web(2);
  const untested = [{ name: 'web', template: computePodTemplateDigest(live), ...version }];
  const api = withRecord(app('Deployment/api'), { untested });
  const { planning, findings, report } = setUp([live, api, service(serves)], spec);
  const named = { ref: refOf(live), live, plannedObject: undefined };
  checkReleasedByOtherStep(planning, named, { plan: { digest: 'new' }, ...release } as never, report);
  expect(findings).toMatchObject(severities.map((severity) => ({ rule: 'released-without-canary', severity })));
});
