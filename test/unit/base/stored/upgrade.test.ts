// Checks that an upgrade loses nothing of what released versions stored. No test here lists the keys of the
// current version, so a change of the model needs only a step in src/base/stored/upgrade/, or an entry in DELETED_KEYS.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { deserialiseState, serialiseState } from '../../../../src/adapters/state/saved-group.ts';
import { parseLastReleaseAnnotation } from '../../../../src/base/kube/last-release.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { type Rollout, rolloutSchema } from '../../../../src/base/model/rollout.ts';
import { findStableRequirement } from '../../../../src/base/model/serving.ts';
import { parseStoredRollout, STATE_VERSION } from '../../../../src/base/stored/rollout.ts';
import { upgradeReleaseNote, upgradeState } from '../../../../src/base/stored/upgrade/state.ts';
import type { UnknownRecord } from '../../../../src/base/util/shape.ts';
import { countRequestsSinceStep } from '../../../../src/core/analysis/questions/counted-requests.ts';
import { hasHaltedAfterCleanup } from '../../../../src/core/rollout/status.ts';
import { buildNotePatch, noteSchema, readReleaseNote } from '../../../../src/releases/controllers/release-note.ts';
import { parseReleaseRecord } from '../../../../src/releases/whole-release/objects/record.ts';
import { listReleasedSnapshots } from '../../../released/snapshot.ts';
import { listSchemaKeys } from './schema-keys.ts';

/** The stored keys that are not read, each with its reason. */
const DELETED_KEYS: readonly RegExp[] = [
  // These describe the JSON and its writer.
  /^(schemaVersion|holder)\b/,
  // The next poll of the cluster replaces these before anything reads them.
  /^observation\.(canaryPods|health)\b/,
  // These guessed when a warm-up had ended. A control measures that.
  /^metrics\.(responses\.msByPod|latency\.(cold|overdue))\b/,
  // Nothing read these. They were saved for readers that needed them.
  /^plan\.uids\b|\.ceiling\.reference$|\.(warmUpMs|oldestPodRequests)$/,
  // Each pod's own age has replaced these totals.
  /\bmetrics\.(warmUp|podAges)\.(since|requests)$/,
  // This object had only one key in use, which has taken its place.
  /\b(evidence|errors|latency|size)\.ceiling$/,
  // A metric's `origin`, `work` and `questions`, and the `quality` of its counts, are worked out from these.
  /\.(countedWork|isRouterWatch|isPartial|hasCounterDrop|hasStableCounterDrop)$/,
  // The mean latency of generated requests decides, so only the counts of their slow responses are kept.
  /\bload\.requests\.latency\.(?!subject|reference)/,
  // The Secret with the key is found without this name.
  /\bkeyOwner$/,
];

const isKept = (path: string): boolean => !DELETED_KEYS.some((pattern) => pattern.test(path));

interface Leaf {
  /** The keys that lead to the value, without the positions in lists. */
  readonly path: string;
  readonly keys: readonly string[];
  readonly value: unknown;
}

const listLeaves = (value: unknown, keys: readonly string[] = [], path = ''): readonly Leaf[] => {
  if (typeof value !== 'object' || value === null) return [{ path: path.slice(1), keys, value }];
  return Object.entries(value).flatMap(([key, member]) =>
    listLeaves(member, [...keys, key], Array.isArray(value) ? path : `${path}.${key}`),
  );
};

const mapLeaves = (value: unknown, change: (keys: readonly string[]) => unknown, keys: string[] = []): unknown => {
  if (typeof value !== 'object' || value === null) return change(keys);
  const entries = Object.entries(value).map(([key, member]) => [key, mapLeaves(member, change, [...keys, key])]);
  return Array.isArray(value) ? entries.map(([, item]) => item) : Object.fromEntries(entries);
};

type Upgrade = (stored: UnknownRecord) => UnknownRecord;

/**
 * Lists the paths of the stored values that are not in what was read. To find a value's new place, a copy is upgraded
 * in which each value is replaced by its old place.
 */
const listLostPaths = (stored: UnknownRecord, read: unknown, upgrade: Upgrade): readonly string[] => {
  const marked = { ...Object(mapLeaves(stored, String)), schemaVersion: stored['schemaVersion'] };
  const newPlaces = new Map(listLeaves(upgrade(marked)).map(({ keys, value }) => [value, String(keys)]));
  const readValues = new Map(listLeaves(read).map(({ keys, value }) => [String(keys), value]));
  return listLeaves(stored)
    .filter(({ path, keys, value }) => isKept(path) && readValues.get(newPlaces.get(String(keys)) ?? '') !== value)
    .map(({ path }) => path);
};

const releasedObjects = listReleasedSnapshots().flatMap(({ name, objects }) =>
  objects.map((object) => ({ fixture: name, object: object as KubeObject })),
);

const listAnnotated = (key: string) =>
  releasedObjects.flatMap((entry) => {
    const text = entry.object.metadata.annotations?.[`canary-rollout.github.io/${key}`];
    return text === undefined ? [] : [{ ...entry, stored: JSON.parse(text) }];
  });

const states = releasedObjects.flatMap(({ fixture, object }) => {
  const { state } = (object['data'] ?? {}) as { state?: string };
  const deployment = object.metadata.name.replace('canary-rollout-', '');
  return state === undefined ? [] : [{ fixture, deployment, state }];
});

const listStoredRollouts = (state: string): readonly UnknownRecord[] => {
  const { members, owner } = JSON.parse(state);
  if (owner !== undefined) return [];
  const text = members === undefined ? state : gunzipSync(Buffer.from(members, 'base64')).toString();
  return text.split('\n').map((line) => JSON.parse(line));
};

const ROUTE_KINDS = [
  { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' },
  { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' },
];

test('the fixtures have a state of each earlier version', () => {
  const versions = new Set(states.map(({ state }) => JSON.parse(state).schemaVersion));

  expect([...versions]).toEqual(expect.arrayContaining(Array.from({ length: STATE_VERSION - 1 }, (_, at) => at + 1)));
});

describe('what a released version stored is read with all its values', () => {
  const rollouts = states.flatMap(({ fixture, state }) =>
    listStoredRollouts(state).map((stored) => ({ fixture, stored })),
  );

  test.each(rollouts)('a rollout of $fixture', ({ stored }) => {
    expect(listLostPaths(stored, openRollout(stored), upgradeState)).toEqual([]);
  });

  test.each(listAnnotated('release'))("the controller's release of $fixture", ({ object, stored }) => {
    expect(listLostPaths(stored, readReleaseNote(object), upgradeReleaseNote)).toEqual([]);
  });

  test.each(listAnnotated('application'))('a release record of $fixture', ({ object, stored }) => {
    expect(listLostPaths(stored, parseReleaseRecord(object), (record) => record)).toEqual([]);
  });

  test.each(listAnnotated('last-release'))('the last release of $fixture', ({ object, stored }) => {
    expect(parseLastReleaseAnnotation(object)).toEqual(stored);
  });
});

describe('what was upgraded is saved in the current version, and read back unchanged', () => {
  test.each(states)('the state of $deployment in $fixture', ({ deployment, state }) => {
    const bounds = { namespace: 'shop', deployment, routeKinds: ROUTE_KINDS };
    const saved = deserialiseState(state, bounds);
    if (saved.kind === 'unreadable') expect.fail(saved.why);
    if (saved.kind === 'reserved') return expect(saved.owner).toBe(JSON.parse(state).owner);
    const written = serialiseState(saved.rollout, { id: 'run', runUrl: null });

    for (const json of [JSON.parse(written), ...listStoredRollouts(written)])
      expect(json.schemaVersion).toBe(STATE_VERSION);
    expect(deserialiseState(written, bounds)).toEqual(saved);
  });

  test.each(listAnnotated('release'))("the controller's release of $fixture", ({ object }) => {
    const ref = { apiVersion: 'flagger.app/v1beta1', kind: 'Canary', plural: 'canaries', namespace: 'shop', name: 'a' };
    const note = readReleaseNote(object);
    const { body } = buildNotePatch({ hideSecrets: (value) => value }, ref, object, note);
    const written = (body as { value: string }[]).at(-1)?.value ?? '';
    const metadata = { name: 'a', annotations: { 'canary-rollout.github.io/release': written } };

    expect(JSON.parse(written)).toEqual({ schemaVersion: STATE_VERSION, ...note });
    expect(readReleaseNote({ ...object, metadata })).toEqual(note);
  });
});

// The fixtures do not use every feature, so each key of the released schemas is also upgraded on its own.
test.each([
  ['state-keys.txt', rolloutSchema, (stored: UnknownRecord) => upgradeState({ ...stored, schemaVersion: 1 })],
  ['note-keys.txt', noteSchema, upgradeReleaseNote],
])('every key in %s of version 1.2.0 has a place in the model', (file, schema, upgrade) => {
  const marker = 'the stored value';
  const modelPaths = new Set(listSchemaKeys(schema).map((line) => line.split(': ')[0]));
  const lines = readFileSync(join(import.meta.dirname, '../../../released/1.2.0', file), 'utf8')
    .trim()
    .split('\n');
  const storedPaths = lines.map((line) => line.split(': ')[0] ?? '').filter(isKept);
  const hasPlace = (path: string): boolean => {
    const stored = path.split('.').reduceRight<unknown>((value, key) => ({ [key]: value }), marker);
    const leaves = listLeaves(upgrade(stored as UnknownRecord));
    return leaves.some((leaf) => leaf.value === marker && modelPaths.has(leaf.path));
  };

  expect(storedPaths.length).toBeGreaterThan(300);
  expect(storedPaths.filter((path) => !hasPlace(path))).toEqual([]);
});

const readStoredRollout = (name: string) => JSON.parse(states.find(({ fixture }) => fixture === name)?.state ?? '');

const openRollout = (stored: UnknownRecord): Rollout => {
  const parsed = parseStoredRollout(stored);
  return parsed.ok ? parsed.value : expect.fail(parsed.problem);
};

describe('what an earlier version did not save', () => {
  test('ingress-nginx needs a ready stable pod, unless the state says that it does not', () => {
    const stored = readStoredRollout('f5f15e8/ingress-paused-at-0.5');
    const behindTraefik = { ...stored.plan, abilities: { ...stored.plan.abilities, needsReadyStable: null } };

    expect(findStableRequirement(openRollout(stored).plan)).toMatchObject({ httpStatus: 503 });
    expect(findStableRequirement(openRollout({ ...stored, plan: behindTraefik }).plan)).toBeNull();
    expect(findStableRequirement(openRollout(readStoredRollout('f5f15e8/paused-at-20')).plan)).toBeNull();
  });

  test('the analysed images are those of the last poll', () => {
    const stored = readStoredRollout('8f64e29/paused-at-20');

    expect(openRollout(stored).analysis.imageDigests?.imageIds).toEqual(stored.observation.canary.imageIds);
  });

  test('restarts cannot fail a rollout that was planned without their analysis', () => {
    expect(openRollout(readStoredRollout('f5f15e8/paused-at-20')).plan.analysis.podsMode).toBe('dry-run');
  });

  test("a step's requests are those that its evidence has counted", () => {
    const stored = readStoredRollout('8f64e29/paused-at-20');
    const [{ subject }] = stored.metrics[0].streams[0].evidence.starts;
    const [stream] = openRollout(stored).analysis.metrics[0]?.streams ?? [];

    expect(subject.requests).toBeGreaterThan(0);
    expect(stream && countRequestsSinceStep(stream, 0)?.canary.requests).toBeCloseTo(subject.requests, 0);
  });
});

test('a doubt that is no concern any more stays among the warnings', () => {
  const stored = readStoredRollout('8f64e29/paused-at-20');
  const concerns = ['low-share', 'route-vanished'].map((kind) => ({ kind, text: `text of ${kind}` }));
  const warnings = concerns.map(({ text }) => text);

  const { analysis, record } = openRollout({ ...stored, concerns, warnings });

  expect([analysis.concerns, record.warnings]).toEqual([[concerns[1]], warnings]);
});

describe('a state of commit bbafa646', () => {
  const stored = readStoredRollout('bbafa646/dead-while-promoting');

  test('has halted after its cleanup if its release was incomplete in `unclaim`', () => {
    const reason = { code: 'release-incomplete', text: 'The worker is not ready', metric: null };
    const application = { started: {}, done: [], failure: reason };
    const halted = { ...stored, phase: 'halted', stage: { ...stored.stage, name: 'unclaim' }, reason, application };

    expect(hasHaltedAfterCleanup(openRollout(halted))).toBe(true);
  });

  test.each(['yield-traffic', 'yield-route', 'yield-autoscaler'])(
    'opens in stage %s as the update of stable',
    (name) => {
      expect(parseStoredRollout({ ...stored, stage: { ...stored.stage, name } })).toMatchObject({
        value: { stage: { name: 'update-stable' } },
      });
    },
  );

  test.each([null, 7, 'text', [], [[]], {}])(
    'never makes the upgrade throw if any value in it is %j',
    (replacement) => {
      for (const key of new Set(listLeaves(stored).flatMap(({ keys }) => keys))) {
        const damaged = JSON.parse(JSON.stringify(stored), (name, value) => (name === key ? replacement : value));

        expect(() => parseStoredRollout(damaged), key).not.toThrow();
      }
    },
  );
});
