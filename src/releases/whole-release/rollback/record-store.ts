// Stores the rollback record of a release. Its content is in Secrets, in pieces that fit their size limit. A ConfigMap
// lists the pieces and owns them, so that deleting a record needs no permission to delete Secrets.
import { gunzipSync, gzipSync } from 'node:zlib';
import { createApiTimeout } from '../../../base/calls/retry.ts';
import { listLiteralValues } from '../../../base/kube/env-digests.ts';
import { truncateNameWithHash } from '../../../base/kube/fencing-tokens.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../base/kube/managed.ts';
import { CONFIG_MAP, type KubeObject, SECRET } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef, type ResourceKind } from '../../../base/kube/refs.ts';
import { getWorkloadPodTemplate } from '../../../base/kube/workloads.ts';
import { type ReplacedObject, replacedObjectsSchema } from '../../../base/model/rollback-record.ts';
import type { RollbackRecordRef } from '../../../base/model/whole-release.ts';
import type { CallResult } from '../../../base/ports/cluster.ts';
import { asRecord, asString, parseJson } from '../../../base/util/shape.ts';
import { buildCreateRequest, buildMergePatchRequest } from '../objects/apply.ts';
import type { WholeRelease } from '../run/session.ts';
import { computeReleaseDigest } from '../source/manifests.ts';

/** The steps of a release that add entries to its record, in the order in which they run. */
const RECORDED_STEPS = ['prepare', 'promote', 'upgrade', 'finish'] as const;
export type RecordedStep = (typeof RECORDED_STEPS)[number];

const COMPONENT_LABEL = 'app.kubernetes.io/component';
const RECORD_LABELS = { [MANAGED_BY_LABEL]: MANAGED_BY_VALUE, [COMPONENT_LABEL]: 'rollback-record' } as const;
/** A Secret holds 1 MiB, and base64 in the request adds a third. */
const MAX_PIECE_BYTES = 700 * 1024;
const MAX_RECORD_BYTES = 500 * 1024 * 1024;
const DAMAGED = { kind: 'missing', message: 'the rollback record was changed' } as const;

export const buildRollbackRecordRef = ({ namespace, name }: ObjectRef, rolloutId: string): ObjectRef =>
  createObjectRef(
    CONFIG_MAP,
    namespace,
    truncateNameWithHash(`${name}-rollback-${rolloutId.slice(0, 8).toLowerCase()}`, 230),
  );

export const isRollbackRecord = ({ metadata: { labels = {} } }: KubeObject): boolean =>
  Object.entries(RECORD_LABELS).every(([key, value]) => labels[key] === value);

/** The pieces are named by their content, so this digest proves the content of the whole record. */
export const toRollbackRecordRef = (index: KubeObject): RollbackRecordRef => ({
  name: index.metadata.name,
  digest: computeReleaseDigest(index['data'] ?? {}),
});

const buildPieceRef = (kind: ResourceKind, { metadata }: KubeObject, digest: string): ObjectRef =>
  createObjectRef(kind, metadata.namespace ?? '', `${metadata.name}-${digest}`);

const buildRecordObject = (ref: ObjectRef, owners: readonly KubeObject[]): KubeObject => ({
  apiVersion: ref.apiVersion,
  kind: ref.kind,
  metadata: {
    name: ref.name,
    namespace: ref.namespace,
    labels: RECORD_LABELS,
    ownerReferences: owners.map(({ apiVersion, kind, metadata: { name, uid = '' } }) => ({
      apiVersion,
      kind,
      name,
      uid,
    })),
  },
});

const createRecordObject = async (
  { cluster }: WholeRelease,
  ref: ObjectRef,
  object: KubeObject,
): Promise<CallResult<KubeObject>> => {
  const options = { dryRun: false, signal: createApiTimeout() };
  const result = await cluster.send(buildCreateRequest(ref, object), options);
  return result.kind === 'conflict' ? cluster.read(ref, createApiTimeout()) : result;
};

/** Returns the ConfigMap that lists a record's pieces, and creates it if needed. It is deleted with its last owner. */
export const openRollbackRecord = async (
  wholeRelease: WholeRelease,
  ref: ObjectRef,
  owners: readonly KubeObject[],
): Promise<CallResult<KubeObject>> => {
  const index = await wholeRelease.cluster.read(ref, createApiTimeout());
  return index.kind === 'missing' ? createRecordObject(wholeRelease, ref, buildRecordObject(ref, owners)) : index;
};

export const hasRecordedStep = (index: KubeObject, step: RecordedStep): boolean => step in asRecord(index['data']);

const mayHoldSecrets = (object: KubeObject | null): boolean =>
  object !== null && (object.kind === SECRET.kind || listLiteralValues(getWorkloadPodTemplate(object)).length > 0);

/** Adds one step's entries to a record, in objects of this kind. An entry that may hold a secret goes only into Secrets. */
export const appendToRollbackRecord = async (
  wholeRelease: WholeRelease,
  index: KubeObject,
  step: RecordedStep,
  entries: readonly ReplacedObject[],
  kind: ResourceKind,
): Promise<CallResult<KubeObject>> => {
  const isSecret = kind === SECRET;
  const bytes = gzipSync(
    JSON.stringify(entries.filter(({ before, after }) => isSecret || ![before, after].some(mayHoldSecrets))),
  );
  const digests: string[] = [];
  for (let offset = 0; offset < bytes.length; offset += MAX_PIECE_BYTES) {
    const piece = bytes.subarray(offset, offset + MAX_PIECE_BYTES).toString('base64');
    const digest = computeReleaseDigest(piece);
    const ref = buildPieceRef(kind, index, digest);
    const object = { ...buildRecordObject(ref, [index]), [isSecret ? 'data' : 'binaryData']: { piece } };
    const result = await createRecordObject(wholeRelease, ref, object);
    if (result.kind !== 'ok') return result;
    digests.push(digest);
  }
  const ref = createObjectRef(CONFIG_MAP, index.metadata.namespace ?? '', index.metadata.name);
  const data = { ...asRecord(index['data']), [step]: [kind.kind, ...digests].join(' ') };
  const request = buildMergePatchRequest(ref, index, { ...index, data });
  if (request === null) return { kind: 'ok', value: index };
  return wholeRelease.cluster.send(request, { dryRun: false, signal: createApiTimeout() });
};

const readRecordedStep = async (
  { cluster }: WholeRelease,
  index: KubeObject,
  step: RecordedStep,
): Promise<CallResult<readonly ReplacedObject[]>> => {
  const [kindName, ...digests] = (asString(asRecord(index['data'])[step]) ?? '').split(' ');
  const kind = kindName === SECRET.kind ? SECRET : CONFIG_MAP;
  const pieces: Buffer[] = [];
  for (const digest of digests) {
    const result = await cluster.read(buildPieceRef(kind, index, digest), createApiTimeout());
    if (result.kind !== 'ok') return result;
    const piece = asString(asRecord(result.value[kind === SECRET ? 'data' : 'binaryData'])['piece']) ?? '';
    if (computeReleaseDigest(piece) !== digest) return DAMAGED;
    pieces.push(Buffer.from(piece, 'base64'));
  }
  try {
    const text = gunzipSync(Buffer.concat(pieces), { maxOutputLength: MAX_RECORD_BYTES }).toString();
    return { kind: 'ok', value: replacedObjectsSchema.parse(parseJson(text)) };
  } catch {
    return DAMAGED;
  }
};

const readRecordedSteps = async (
  wholeRelease: WholeRelease,
  index: KubeObject,
  steps: readonly RecordedStep[],
): Promise<CallResult<readonly ReplacedObject[]>> => {
  const entries: ReplacedObject[] = [];
  for (const step of steps.filter((candidate) => hasRecordedStep(index, candidate))) {
    const result = await readRecordedStep(wholeRelease, index, step);
    if (result.kind !== 'ok') return result;
    wholeRelease.secrets.addObjects(result.value.flatMap(({ before }) => before ?? []));
    entries.push(...result.value);
  }
  return { kind: 'ok', value: entries };
};

/**
 * Reads the records that stable's annotation names. A record with another digest counts as missing, so whoever can edit
 * only ConfigMaps or Secrets cannot choose what a rollback applies.
 */
export const readRollbackRecords = async (
  wholeRelease: WholeRelease,
  namespace: string,
  records: readonly RollbackRecordRef[],
): Promise<CallResult<readonly ReplacedObject[]>> => {
  const entries: ReplacedObject[] = [];
  for (const { name, digest } of records) {
    const index = await wholeRelease.cluster.read(createObjectRef(CONFIG_MAP, namespace, name), createApiTimeout());
    if (index.kind !== 'ok') return index;
    if (toRollbackRecordRef(index.value).digest !== digest) return DAMAGED;
    const result = await readRecordedSteps(wholeRelease, index.value, RECORDED_STEPS);
    if (result.kind !== 'ok') return result;
    entries.push(...result.value);
  }
  return { kind: 'ok', value: entries };
};

/**
 * Reads what the open rollout has recorded in these steps. No digest proves that record yet, so a piece in a ConfigMap
 * may restore only ConfigMaps.
 */
export const readOpenRollbackRecord = async (
  wholeRelease: WholeRelease,
  ref: ObjectRef,
  steps: readonly RecordedStep[],
): Promise<CallResult<readonly ReplacedObject[]>> => {
  const index = await wholeRelease.cluster.read(ref, createApiTimeout());
  if (index.kind !== 'ok') return index;
  const entries: ReplacedObject[] = [];
  for (const step of steps) {
    const result = await readRecordedSteps(wholeRelease, index.value, [step]);
    if (result.kind !== 'ok') return result;
    const isInSecrets = asString(asRecord(index.value['data'])[step])?.startsWith(SECRET.kind);
    entries.push(...result.value.filter((entry) => isInSecrets || entry.ref.kind === CONFIG_MAP.kind));
  }
  return { kind: 'ok', value: entries };
};
