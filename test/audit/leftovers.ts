// Checks that a release which was not promoted leaves the user's objects as they were, apart from those that it lists.
import { isDeepStrictEqual } from 'node:util';
import { getReleaseStart, listClaimedReleases, readClaimedResult } from './claims.ts';
import {
  type ClusterState,
  findLastCleanStart,
  findWorkload,
  getPodTemplate,
  hasAllLabels,
  hasWriteTo,
  isRolloutStateOrLock,
  readClusterState,
} from './cluster-state.ts';
import type { RecordedObject, RecordedRun, WorldRecord } from './record.ts';

const UNPROMOTED_STATUSES: readonly string[] = ['passed', 'rolled-back', 'aborted', 'rejected', 'planned', 'unchanged'];

/** Controllers create and delete these objects on their own. */
const GENERATED_KINDS: readonly string[] = ['Pod', 'ReplicaSet', 'Revision', 'EndpointSlice', 'Endpoints', 'Event'];

/** The records that outlive a release: docs/operate/history.md, docs/operate/rollback.md, and Helm's own. */
const RECORD_NAMES = /^canary-history-|-rollback-key$|^sh\.helm\.release\./;

/** The Deployment controller counts revisions, and the product remembers its last run and its last call of Helm. */
const RECORD_ANNOTATIONS: readonly string[] = [
  'deployment.kubernetes.io/revision',
  'canary-rollout.github.io/last-release',
  'canary-rollout.github.io/helm-revision',
];

/** The API server writes this label itself when a client logs in with the token of a Secret. */
const TOKEN_USE_LABEL = 'kubernetes.io/legacy-token-last-used';

const isRecordKey = (key: string): boolean => RECORD_ANNOTATIONS.includes(key) || key === TOKEN_USE_LABEL;

interface ManagedFieldsEntry {
  readonly manager: string;
  readonly subresource?: string;
  readonly fieldsV1?: object;
}

/** Lists the path and value of each field, so that two objects can be compared field by field. */
const listFields = (value: unknown, path = ''): readonly (readonly [path: string, value: unknown])[] => {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [[path, value]];
  return Object.entries(value).flatMap(([key, child]) => (isRecordKey(key) ? [] : listFields(child, `${path}.${key}`)));
};

const readContent = ({ apiVersion: _, status: __, metadata, ...content }: RecordedObject): Map<string, unknown> => {
  const { uid, labels = {}, annotations = {} } = metadata;
  return new Map(listFields({ ...content, metadata: { uid, labels, annotations } }));
};

const listOwnedPaths = (fields: object, path: string): readonly string[] =>
  Object.entries(fields).flatMap(([key, child]) => {
    if (key === '.' || isRecordKey(key.slice(2))) return [];
    const childPath = `${path}.${key.replace(/^f:/, '')}`;
    return Object.keys(child).length === 0 ? [childPath] : listOwnedPaths(child, childPath);
  });

const listFieldOwners = ({ metadata }: RecordedObject): readonly string[] =>
  ((metadata.managedFields ?? []) as readonly ManagedFieldsEntry[])
    .filter(({ subresource }) => subresource !== 'status')
    .flatMap(({ manager, fieldsV1 = {} }) => listOwnedPaths(fieldsV1, `${manager} on `));

const describeChange = (before: RecordedObject | undefined, after: RecordedObject | undefined): string | null => {
  if (before === undefined) return after?.metadata.deletionTimestamp === undefined ? 'is new' : null;
  if (after === undefined) return isRolloutStateOrLock(before) ? null : 'is gone';
  const [old, current] = [readContent(before), readContent(after)];
  const paths = [...new Set([...old.keys(), ...current.keys()])];
  const changed = paths.filter((path) => !isDeepStrictEqual(old.get(path), current.get(path)));
  if (changed.length > 0) return `differs in ${changed.join(', ')}`;
  const oldOwners = listFieldOwners(before);
  const newOwners = listFieldOwners(after).filter((owner) => !oldOwners.includes(owner));
  return newOwners.length > 0 ? `has the new field manager ${newOwners.join(', ')}` : null;
};

/** True if the object gives permissions to these pods, or decides who can reach them. */
const isAccessOf = (object: RecordedObject, stable: RecordedObject | undefined): boolean => {
  const template = getPodTemplate(stable);
  if (template === undefined) return false;
  if (object.kind === 'NetworkPolicy') {
    const { podSelector } = object.spec as { podSelector?: { matchLabels?: Record<string, string> } };
    return hasAllLabels(template.metadata?.labels, podSelector?.matchLabels);
  }
  const { subjects = [] } = object as { subjects?: readonly { readonly name: string }[] };
  return subjects.some(({ name }) => name === (template.spec?.serviceAccountName ?? 'default'));
};

const isNamedIn = (text: string, { kind, metadata: { namespace, name } }: RecordedObject): boolean =>
  new RegExp(`\\b${kind} (${namespace}/)?${name.replaceAll('.', '\\.')}(?![\\w-])`).test(text);

/** A StatefulSet's claims are named `TEMPLATE-STATEFULSET-ORDINAL`, and stay for as long as it does. */
const findClaimOwner = (state: ClusterState, { kind, metadata }: RecordedObject): RecordedObject | undefined =>
  [...state.values()].find((owner) => {
    if (kind !== 'PersistentVolumeClaim' || owner.kind !== 'StatefulSet') return false;
    const { volumeClaimTemplates = [] } = owner.spec as { volumeClaimTemplates?: readonly Partial<RecordedObject>[] };
    const prefix = metadata.name.replace(/-\d+$/, '');
    return volumeClaimTemplates.some((template) => prefix === `${template.metadata?.name}-${owner.metadata.name}`);
  });

/** Returns a time before the first write of the release that was not promoted, or null if there is none to judge by. */
const findBaselineTime = (record: WorldRecord, run: RecordedRun): number | null => {
  const { status = '', rollouts = [] } = readClaimedResult(run) ?? {};
  const isSwept = rollouts.length > 0 && rollouts.every(({ phase, harm }) => phase === 'rolled-back' && harm);
  if (!isSwept && !UNPROMOTED_STATUSES.includes(status)) return null;
  const start = findLastCleanStart(record, run);
  if (isSwept || start === run.startedAt) return start;
  // A run that found another release open may have finished its promotion, or left it alone.
  const [release] = listClaimedReleases(run);
  const isContinued = release !== undefined && getReleaseStart(run, release.rollout) < run.startedAt;
  return isContinued ? start : null;
};

export const checkLeftovers = (record: WorldRecord, run: RecordedRun): readonly string[] => {
  const { warnings = [], rollouts = [] } = readClaimedResult(run) ?? {};
  const notices = [...warnings, ...rollouts.map(({ note }) => note ?? '')];
  // The changes belong to another run if it is still under way, or was promoted while this one waited for its turn.
  const isOverlapped = record.runs.some((other) => {
    const mustEndAfter = readClaimedResult(other)?.status === 'promoted' ? run.startedAt : run.endedAt;
    return other !== run && other.startedAt < run.endedAt && other.endedAt > mustEndAfter;
  });
  const start = findBaselineTime(record, run);
  // Under Flagger or Argo Rollouts, the release is a change of the pod template, which the controller does not undo.
  const hasController = record.objects.some(({ object }) => object.kind === 'Canary' || object.kind === 'Rollout');
  // With `on-failure: hold`, the rollout stays open until a later run ends it.
  const isHeld = run.log.some(({ text }) => / Keeping Deployment \S+ for /.test(text));
  if (isOverlapped || hasController || isHeld || start === null) return [];
  const [before, after] = [readClusterState(record, start), readClusterState(record, run.endedAt)];
  const stables = listClaimedReleases(run).map(({ rollout }) =>
    findWorkload(after, rollout.namespace, rollout.deployment),
  );
  const faults: string[] = [];
  for (const [key, object] of new Map([...before, ...after])) {
    const { kind, metadata } = object;
    if (before.get(key) === after.get(key) || GENERATED_KINDS.includes(kind) || RECORD_NAMES.test(metadata.name))
      continue;
    if (hasWriteTo(record.foreignWrites, object, start + 1, run.endedAt)) continue;
    const change = describeChange(before.get(key), after.get(key));
    if (change === null) continue;
    const listedAs = (before.has(key) ? undefined : findClaimOwner(after, object)) ?? object;
    const isListed = notices.some((notice) => isNamedIn(notice, listedAs));
    if (!isListed) faults.push(`${key} ${change}, and no warning names it`);
    else if (
      stables.some((stable) => isAccessOf(object, stable)) &&
      !hasWriteTo(record.refusedWrites, object, start, run.endedAt)
    )
      faults.push(`${key} ${change}, so stable keeps the access of the rejected release`);
  }
  return faults;
};
