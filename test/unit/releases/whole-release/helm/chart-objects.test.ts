import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { computeChartDigest } from '../../../../../src/releases/whole-release/helm/archive.ts';
import { findApplyConflicts } from '../../../../../src/releases/whole-release/helm/conflicts.ts';
import { withoutFailedUpgradeFields } from '../../../../../src/releases/whole-release/helm/failed-upgrades.ts';
import {
  findDocumentsWithGeneratedValues,
  parseRenderedDocument,
  restoreSavedDocumentsInHelmRelease,
  withLiveSecretValues,
} from '../../../../../src/releases/whole-release/helm/generated.ts';
import {
  buildWriteRequestAsHelmFieldManager,
  selectRemainingFieldConflicts,
  serializeFieldNames,
  WRITTEN_FIELDS_ANNOTATION,
} from '../../../../../src/releases/whole-release/helm/ownership.ts';
import { parseHelmRelease } from '../../../../../src/releases/whole-release/helm/release.ts';
import { CREATED_BY_ANNOTATION } from '../../../../../src/releases/whole-release/objects/apply.ts';
import { build, NO_TOOLS, toManifest, toRef } from '../objects/fixtures.ts';

test('keeps the generated values of namesakes apart, and ignores a random annotation', async () => {
  const render = (seed: string, restart = seed) => {
    const generate = (id: string, salt = '') => build(id, { data: { user: 'YQ==', key: btoa(id + seed + salt) } });
    const objects = ['Secret db', 'Secret db other', 'ConfigMap db'].map((id) => generate(id));
    const manifest = toManifest(...objects, build('Deployment', {}, { annotations: { restart } }));
    return parseHelmRelease(
      JSON.stringify({ manifest, hooks: [{ manifest: toManifest(generate('Secret db', 'hook')) }] }),
    );
  };
  const generated = await findDocumentsWithGeneratedValues(NO_TOOLS, render('1'), render('2'));
  expect(generated.map(({ keys }) => keys)).toEqual([['key'], ['key'], [], ['key']]);
  expect(await restoreSavedDocumentsInHelmRelease(NO_TOOLS, render('3'), generated)).toEqual(render('1', '3'));
});

test('takes only the generated keys from a live Secret', async () => {
  const rendered = build('Secret', { stringData: { user: 'new', key: 'new', token: 'new' } });
  const live = build('Secret', { data: { user: btoa('old'), key: btoa('old') } });
  const { text } = withLiveSecretValues({ id: '', text: '', keys: ['key', 'token'] }, rendered, live);
  const data = { user: btoa('new'), key: btoa('old'), token: btoa('new') };
  expect(await parseRenderedDocument(NO_TOOLS, text)).toEqual(build('Secret', { data }));
});

test("removes the keys of each failed upgrade, but not those of a namesake's", () => {
  const withKeys = (id: string, keys: string) =>
    build(id, { data: Object.fromEntries([...keys].map((key) => [key, ''])) });
  const failed = [
    withKeys('ConfigMap', 'c'),
    withKeys('Secret web other', 'd'),
    withKeys('Secret', 'ax'),
    withKeys('Secret', 'y'),
  ];
  expect(withoutFailedUpgradeFields(failed, withKeys('Secret', 'a'), withKeys('Secret', 'acdxy'))).toEqual(
    withKeys('Secret', 'acd'),
  );
});

test.each([{}, { data: null }])("a chart's ConfigMap with %j removes only the keys that the action wrote", (fields) => {
  const annotations = { [WRITTEN_FIELDS_ANNOTATION]: serializeFieldNames(build('ConfigMap', { data: { own: '1' } })) };
  const live = build('ConfigMap', { data: { own: '1', other: '1' } }, { annotations, resourceVersion: '7' });
  const request = buildWriteRequestAsHelmFieldManager(toRef(live), build('ConfigMap', fields), live, false);
  expect([request?.manager, request?.body]).toEqual([
    'helm',
    { data: { own: null }, metadata: { resourceVersion: '7' } },
  ]);
});

test.each([
  [null, undefined],
  [build('Secret'), true],
])('a server-side write forces conflicts only on an existing object (%#)', (live, expected) => {
  const desired = build('Secret', { stringData: { key: 'a' } });
  const request = buildWriteRequestAsHelmFieldManager(toRef(desired), desired, live, true);
  expect([request?.forcesConflicts, request?.body]).toEqual([expected, build('Secret', { data: { key: 'YQ==' } })]);
});

test.each([
  [['helm', 'before-first-apply', 'hpa'], {}, false],
  [['before-first-apply', 'hpa'], {}, true],
  [['helm', 'hpa'], { [CREATED_BY_ANNOTATION]: 'r1' }, false],
])('Helm conflicts with %j, given %j and a move to server-side apply: %s', (expected, annotations, isMigrating) => {
  const conflicts = ['canary-rollout', 'helm', 'before-first-apply', 'hpa'].map((manager) => ({
    manager,
    field: '.a',
  }));
  const remaining = selectRemainingFieldConflicts(build('Service', {}, { annotations }), conflicts, isMigrating);
  expect(remaining.map(({ manager }) => manager)).toEqual(expected);
});

test.each([
  [{ 'c/b.yaml': '2', 'c/a.yaml': '1', 'c/Chart.lock': 'today' }, true],
  [{ 'c/a.yaml': '1', 'c/b.yaml': '3' }, false],
  [{ 'c/a.yaml': '2', 'c/b.yaml': '1' }, false],
])('an archive of %j is the same chart: %s', (files, expected) => {
  const toTarEntry = ([path, text]: [string, string]) =>
    `${path.padEnd(124, '\0')}${text.length.toString(8).padEnd(32, '\0')}0`.padEnd(512, '\0') + text.padEnd(512, '\0');
  const digest = (content: object) => computeChartDigest(gzipSync(Object.entries(content).map(toTarEntry).join('')));
  expect(digest(files) === digest({ 'c/a.yaml': '1', 'c/b.yaml': '2' })).toBe(expected);
});

test.each([
  ['--wait', 1],
  ['--force-conflicts', 0],
  ['--force', 0],
  ['--force-replace', 0],
])('with `%s`, dry runs find %i conflicting objects', async (flag, count) => {
  const send = async (request: { ref: { kind: string }; forcesConflicts?: true }, { dryRun }: { dryRun: boolean }) => {
    expect([dryRun, request.forcesConflicts]).toEqual([true, undefined]);
    return request.ref.kind === 'Service' ? { kind: 'conflict', fields: [{}] } : { kind: 'ok' };
  };
  const command = { releaseName: 'shop', hasFlag: (...flags: string[]) => flags.includes(flag) };
  const candidates = [build('Secret'), build('Service')].map((live) => ({ ref: toRef(live), live, desired: live }));
  expect(await findApplyConflicts({ send } as never, command as never, 'shop', candidates)).toHaveLength(count);
});
