// Manages the Secret with the key that encrypts the previous versions of an application's objects. See
// objects/previous.ts.
import { randomBytes } from 'node:crypto';
import { truncateNameWithHash } from '../../kube/objects/fencing-tokens.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../kube/objects/managed.ts';
import { createObjectRef, type KubeObject, type ObjectRef, SECRET } from '../../kube/objects/objects.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';
import { asRecord, asString } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { buildCreateObjectRequest } from '../objects/apply.ts';
import { ROLLBACK_KEY_BYTES } from '../objects/previous.ts';
import {
  createApiTimeoutSignal,
  readLiveObject,
  TASK_DONE,
  type Task,
  type TaskContext,
  type TaskInput,
  type TaskResult,
  toTaskErrorResult,
  writeWithConflictRetry,
} from './task.ts';

const getKeyOwnerRef = ({ stable, plan }: TaskContext): ObjectRef => ({
  ...stable,
  name: plan.keyOwner ?? stable.name,
});

const buildEncryptionKeySecretRef = ({ namespace, name }: ObjectRef): ObjectRef =>
  createObjectRef(SECRET, namespace, truncateNameWithHash(`${name}-rollback-key`, 253));

/**
 * Reads the key that encrypts the saved previous versions of an application's objects. The result's value is null if
 * the key's Secret is missing or invalid, or if RBAC forbids reading it.
 */
export const readRollbackEncryptionKeySecret = async (
  cluster: Cluster,
  stable: ObjectRef,
): Promise<CallResult<Uint8Array | null>> => {
  const result = await cluster.read(buildEncryptionKeySecretRef(stable), createApiTimeoutSignal());
  if (result.kind === 'missing' || result.kind === 'forbidden') return { kind: 'ok', value: null };
  if (result.kind !== 'ok') return result;
  const key = Buffer.from(asString(asRecord(result.value['data'])['key']) ?? '', 'base64');
  const isValidKey =
    result.value.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE && key.length === ROLLBACK_KEY_BYTES;
  return { kind: 'ok', value: isValidKey ? key : null };
};

/**
 * Reads the key that encrypts the saved previous versions of objects, for use in a task. Only a release with `apply`
 * has such a key, so the value is null for any other.
 */
export const loadRollbackEncryptionKey = async (context: TaskContext): Promise<TaskInput<Uint8Array | null>> => {
  if (context.plan.via !== 'apply') return ok(null);
  const key = await readRollbackEncryptionKeySecret(context.application.cluster, getKeyOwnerRef(context));
  if (key.kind !== 'ok')
    return problem(toTaskErrorResult(context, buildEncryptionKeySecretRef(getKeyOwnerRef(context)), key));
  return ok(key.value);
};

const createRollbackKeyIfMissing = async (context: TaskContext): Promise<TaskResult> => {
  const stable = await readLiveObject(context, getKeyOwnerRef(context));
  if (!stable.ok) return stable.problem;
  const owner = stable.value;
  if (owner === null) return TASK_DONE;
  const ref = buildEncryptionKeySecretRef(getKeyOwnerRef(context));
  return writeWithConflictRetry(context, ref, (live) =>
    live === null ? buildCreateObjectRequest(ref, buildRollbackKeySecret(ref, owner)) : null,
  );
};

/**
 * Builds the Secret with the key that encrypts the saved previous versions of objects. Stable owns the Secret, so that
 * it is deleted with the Deployment.
 */
const buildRollbackKeySecret = (
  { name, namespace }: ObjectRef,
  { apiVersion, kind, metadata }: KubeObject,
): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: {
    name,
    namespace,
    labels: { [MANAGED_BY_LABEL]: MANAGED_BY_VALUE },
    ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid ?? '' }],
  },
  data: { key: randomBytes(ROLLBACK_KEY_BYTES).toString('base64') },
});

/**
 * Creates the Secret with the key that encrypts the saved previous versions of objects. If that fails, the release
 * continues and saves them unencrypted, because a Role written for an earlier version of the action may lack the
 * permission.
 */
export const buildCreateRollbackKeyTask = (context: TaskContext): Task => {
  const changesConfig = context.plan.changes.some(
    (change) => change.action === 'update' && change.ref.kind === 'ConfigMap',
  );
  const note = `The earlier content of changed ConfigMaps stays readable in their annotation canary-rollout.github.io/previous. To have it encrypted, allow \`get\` and \`create\` on Secrets`;
  const ensureRollbackKey = async (): Promise<TaskResult> => {
    const result = await createRollbackKeyIfMissing(context);
    if (result.kind !== 'failed') return result;
    return changesConfig ? { kind: 'done', note } : TASK_DONE;
  };
  return { key: 'rollback-key', run: ensureRollbackKey };
};
