// Pins the JSON of everything that one version of the action stores and another reads. The compiler does not notice if
// a renamed field changes a stored key. A file in keys/ may gain an optional key, but must never change one. It may lose
// only an optional key that nothing reads any more, which is then listed in RETIRED_KEYS.
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { releaseRecordSchema as historyRecordSchema } from '../../../../src/adapters/history/release-record.ts';
import { deserialiseState, serialiseState } from '../../../../src/adapters/state/saved-group.ts';
import { parseLastReleaseAnnotation } from '../../../../src/base/kube/last-release.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { replacedObjectsSchema } from '../../../../src/base/model/rollback-record.ts';
import { rolloutSchema } from '../../../../src/base/model/rollout.ts';
import { generatedDocumentsSchema, releaseRecordSchema } from '../../../../src/base/model/whole-release.ts';
import { RELEASE_NOTE_KEYS } from '../../../../src/base/stored/keys.ts';
import { toStoredRolloutPath } from '../../../../src/base/stored/rollout.ts';
import { toStoredPath } from '../../../../src/base/stored/translate-keys.ts';
import { buildNotePatch, noteSchema, readReleaseNote } from '../../../../src/releases/controllers/release-note.ts';
import { SNAPSHOT_SCHEMA } from '../../../../src/report/page/snapshot.ts';
import { readReleasedSnapshot } from '../../../released/snapshot.ts';

type JsonSchema = z.core.JSONSchema.JSONSchema;
type Leaf = readonly [path: readonly string[], type: string];

/** Lists a schema's keys, with their types. A list has the path of its items, and `*` stands for any key. */
const listLeaves = (schema: JsonSchema, path: readonly string[], notes = ''): readonly Leaf[] => {
  const { anyOf, oneOf = anyOf, properties, required = [], items, additionalProperties: values } = schema;
  if (oneOf) return oneOf.flatMap((variant) => listLeaves(variant, path, notes));
  if (properties)
    return [
      [path, `object${notes}`],
      ...Object.entries(properties).flatMap(([key, child]) =>
        listLeaves(child as JsonSchema, [...path, key], required.includes(key) ? '' : ', optional'),
      ),
    ];
  if (typeof items === 'object') return listLeaves(items as JsonSchema, path, `, list${notes}`);
  if (typeof values === 'object') return listLeaves(values, [...path, '*'], notes);
  const type = schema.enum?.toSorted().join(' | ') ?? schema.const ?? schema.type ?? 'any';
  return [[path, `${type}${notes}`]];
};

const describeKeys = (
  schema: z.ZodType,
  toStored = (path: readonly string[]) => path,
  extras: string[] = [],
): string => {
  const leaves = listLeaves(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }), []);
  const lines = leaves.map(([path, type]) => [toStored(path).join('.'), type]).filter(([path]) => path !== '');
  return `${[...new Set([...extras, ...lines.map((line) => line.join(': '))])].sort().join('\n')}\n`;
};

/** The model has neither of these. The tests of the saved state check that they are read. */
const ROLLOUT_EXTRAS = ['schemaVersion: 1', 'stage.name: yield-autoscaler | yield-route | yield-traffic'];

test.each([
  ['rollout', describeKeys(rolloutSchema, toStoredRolloutPath, ROLLOUT_EXTRAS)],
  ['controller-release', describeKeys(noteSchema, (path) => toStoredPath(path, RELEASE_NOTE_KEYS))],
  ['release-record', describeKeys(releaseRecordSchema)],
  ['rollback-record', describeKeys(replacedObjectsSchema)],
  ['generated-values', describeKeys(generatedDocumentsSchema)],
  ['history', describeKeys(historyRecordSchema)],
  ['status-page', describeKeys(SNAPSHOT_SCHEMA)],
])('the stored keys of `%s` are unchanged', async (name, keys) => {
  await expect(keys).toMatchFileSnapshot(`keys/${name}.txt`);
});

const releasedObjects = globSync('*/*.json', { cwd: join(import.meta.dirname, '../../../released') }).flatMap(
  (file) => {
    const [release = '', name = ''] = file.replace('.json', '').split(/[\\/]/);
    const objects = readReleasedSnapshot(release, name).objects as readonly KubeObject[];
    return objects.map((object) => ({ fixture: `${release}/${name}`, object }));
  },
);
const listAnnotated = (key: string) =>
  releasedObjects.flatMap((entry) => {
    const text = entry.object.metadata.annotations?.[`canary-rollout.github.io/${key}`];
    return text === undefined ? [] : [{ ...entry, stored: JSON.parse(text) }];
  });

/** Released versions saved these keys to guess when a warm-up had ended. A control now measures that. */
const RETIRED_KEYS = /,"(msByPod|cold|overdue)":\{[^}]*\}/g;

const parseMembers = (state: string) => {
  const { members } = JSON.parse(state);
  const text = members === undefined ? state : gunzipSync(Buffer.from(members, 'base64')).toString();
  return text.split('\n').map((line) => JSON.parse(line));
};

describe('what a released version stored is written back with the same keys and values', () => {
  const states = releasedObjects.flatMap(({ fixture, object }) => {
    const { state = '' } = (object['data'] ?? {}) as { state?: string };
    return /"(plan|members)":/.test(state) ? [{ fixture, state }] : [];
  });
  const routeKinds = [
    { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' },
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' },
  ];

  test.each(states)('the rollout of $fixture', ({ state }) => {
    const stored = parseMembers(state.replaceAll(RETIRED_KEYS, ''));
    const [{ plan, holder }] = stored;
    const deployment = plan.target.group?.[0] ?? plan.target.deployment;
    const saved = deserialiseState(state, { namespace: 'shop', deployment, routeKinds });
    if (saved.kind !== 'rollout') expect.fail(JSON.stringify(saved));
    // These were saved along with the last poll, but are never read back.
    for (const { observation } of stored) for (const key of ['canaryPods', 'health']) delete observation?.[key];

    expect(parseMembers(serialiseState(saved.rollout, holder))).toMatchObject(stored);
  });

  test("a stored key that is only the model's name for another key is ignored", () => {
    const stored = JSON.parse(states[0]?.state ?? '');
    const bounds = { namespace: 'shop', deployment: 'checkout', routeKinds };
    const withOtherKeys = { ...stored, isUndoing: true, commands: 'x', plan: { ...stored.plan, policy: 1 } };

    expect(deserialiseState(JSON.stringify(stored), bounds).kind).toBe('rollout');
    expect(deserialiseState(JSON.stringify(withOtherKeys), bounds)).toEqual(
      deserialiseState(JSON.stringify(stored), bounds),
    );
  });

  test.each(listAnnotated('release'))("the controller's release of $fixture", ({ object, stored }) => {
    const ref = { apiVersion: 'flagger.app/v1beta1', kind: 'Canary', plural: 'canaries', namespace: 'shop', name: 'a' };
    const note = readReleaseNote(object);
    const { body } = buildNotePatch({ hideSecrets: (value) => value }, ref, object, note);

    expect(JSON.parse((body as { value: string }[]).at(-1)?.value ?? '')).toEqual(stored);
  });

  test.each(listAnnotated('last-release'))('the last release of $fixture', ({ object, stored }) => {
    expect(parseLastReleaseAnnotation(object)).toEqual(stored);
  });
});
