import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { REVISION_ANNOTATION } from '../../../../../src/base/model/controller-note.ts';
import type { Spec } from '../../../../../src/base/model/spec.ts';
import { listLatestAnalysisRunResults } from '../../../../../src/releases/controllers/adapters/argo/analysis-runs.ts';
import { argoRolloutsController as controller } from '../../../../../src/releases/controllers/adapters/argo/argo.ts';
import { chooseRevisionAnnotation } from '../../../../../src/releases/controllers/adapters/argo/replica-sets.ts';
import { podTemplateMatchesRevision } from '../../../../../src/releases/controllers/adapters/shared.ts';
import {
  buildPodTemplatePatch,
  resolveReleaseVersion,
} from '../../../../../src/releases/controllers/release-version.ts';
import { applyJsonPatchLikeApiServer } from '../../../../fakes/json-patch.ts';
import { buildControllerSnapshot, buildRevisionTemplate, buildRolloutOwnedObject } from './snapshots.ts';

const buildRollout = (revision: string | null, proxy = 'proxy:1', init = 'init:1') => {
  const annotations = { team: 'shop', ...(revision !== null && { [REVISION_ANNOTATION]: revision }) };
  const containers = [
    { name: 'web', image: 'web:1' },
    { name: 'proxy', image: proxy },
  ];
  const spec = { containers, initContainers: [{ name: 'init', image: init }] };
  const template = { metadata: { labels: { app: 'web' }, annotations }, spec };
  return buildRolloutOwnedObject('Rollout', 'web', { spec: { selector: {}, template } });
};
const ROLLOUT = buildRollout('r1');
const toImages = (images: Record<string, string>) =>
  Object.entries(images).map(([container, image]) => ({ container, image }));

/** Builds an object that was created on the given day, and has the pod template hash `hDAY`. */
const buildChild = (kind: string, day: number, rest: object, owner = 'web'): KubeObject => {
  const object = buildRolloutOwnedObject(kind, `web-${day}`, rest, { 'rollouts-pod-template-hash': `h${day}` });
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Rollout', name: 'web', uid: owner, controller: true }];
  return { ...object, metadata: { ...object.metadata, ownerReferences, creationTimestamp: `2026-01-0${day}` } };
};

test.each<[Record<string, string>, string | null, boolean]>([
  [{ web: 'web:1', proxy: 'proxy:1' }, 'r1', true],
  [{ proxy: 'proxy:1' }, null, true],
  [{ web: 'web:1' }, 'r2', false],
  [{ web: 'web:1', proxy: 'proxy:2' }, 'r1', false],
  [{ web: 'proxy:1' }, 'r1', false],
])('the images %j with the annotation %s match the pod template: %s', (images, annotationValue, expected) =>
  expect(podTemplateMatchesRevision(ROLLOUT, { images: toImages(images), annotationValue })).toBe(expected),
);

test.each<[Record<string, string>, string | null, KubeObject]>([
  [{ proxy: 'proxy:2' }, null, buildRollout(null, 'proxy:2')],
  [{ init: 'init:2', proxy: 'proxy:2' }, 'r2', buildRollout('r2', 'proxy:2', 'init:2')],
])(
  'releasing %j as revision %s changes nothing else, and fails on an edited template',
  (images, revision, expected) => {
    const snapshot = { ...buildControllerSnapshot(controller, ROLLOUT), controller, polledAt: 0 };
    const spec = { manifest: null, images: toImages(images) } as unknown as Spec;
    const version = resolveReleaseVersion(spec, snapshot, ROLLOUT, (rule) => expect.unreachable(rule));
    const { body } = buildPodTemplatePatch(snapshot, version, revision);
    expect(applyJsonPatchLikeApiServer(ROLLOUT, body)).toEqual(expected);
    expect(() => applyJsonPatchLikeApiServer(buildRollout('r1', 'proxy:edited'), body)).toThrow();
  },
);

test.each([
  ['reuses the newest annotation of a formerly stable image', 'good', 'r2.h1'],
  ['gives a failed image a new annotation', 'bad', 'next.h4'],
  ["gives stable's image a new annotation", 'stable', 'next.h4'],
])('an Argo release %s', (_, tag, expected) => {
  const buildReplicaSet = (day: number, imageTag: string, replaces: string, owner?: string) =>
    buildChild(
      'ReplicaSet',
      day,
      { spec: { template: buildRevisionTemplate(imageTag, `r${day}.${replaces}`) } },
      owner,
    );
  const snapshot = buildControllerSnapshot(
    controller,
    ROLLOUT,
    buildReplicaSet(1, 'good', 'h0'),
    buildReplicaSet(2, 'good', 'h1'),
    buildReplicaSet(3, 'bad', 'h2'),
    buildReplicaSet(4, 'stable', 'h2'),
    buildReplicaSet(5, 'bad', 'h4'),
    buildReplicaSet(6, 'foreign', 'h3', 'another-rollout'),
  );
  expect(chooseRevisionAnnotation(snapshot, 'h4', toImages({ web: `web:${tag}` }), 'next')).toBe(expected);
});

test.each([
  [{ phase: 'Successful', successful: 1 }, 'pass'],
  [{ phase: 'Successful' }, 'pending'],
  [{ phase: 'Error', successful: 1 }, 'failed'],
  [{ phase: 'Inconclusive', successful: 1 }, 'held'],
  [{ phase: 'Failed', dryRun: true }, 'ignored'],
])("the result %j of the Rollout's own newest AnalysisRun gives the verdict %s", (result, verdict) => {
  const buildRun = (day: number, fields: object, owner?: string) =>
    buildChild('AnalysisRun', day, { status: { metricResults: [{ name: 'errors', ...fields }] } }, owner);
  const newest = buildRun(2, { ...result, measurements: [{ value: '1' }, { value: '[0.5]' }] });
  const snapshot = buildControllerSnapshot(controller, ROLLOUT, newest, buildRun(1, {}), buildRun(3, {}, 'other'));
  expect(listLatestAnalysisRunResults(snapshot)).toMatchObject([{ name: 'errors', verdict, value: 0.5 }]);
});
