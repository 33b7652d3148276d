// Manages the Secret with the key that encrypts the previous versions of an application's objects. See
// objects/previous.ts.
import { randomBytes } from 'node:crypto';
import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import { type KubeObject, type ObjectRef, objectRef, SECRET } from '../../kube/objects/objects.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { createRequest } from '../objects/apply.ts';
import { KEY_BYTES } from '../objects/previous.ts';
import { DONE, deadline, problemResult, type Task, type TaskResult, update, type Work, withObject } from './task.ts';

const buildRollbackKeyRef = ({ namespace, name }: ObjectRef): ObjectRef =>
  objectRef(SECRET, namespace, fitName(`${name}-rollback-key`, 253));

/** The result's value is null if the key does not exist, or if the credentials may not read it. */
export const readRollbackKey = async (cluster: Cluster, stable: ObjectRef): Promise<CallResult<Uint8Array | null>> => {
  const result = await cluster.read(buildRollbackKeyRef(stable), deadline());
  if (result.kind === 'missing' || result.kind === 'forbidden') return { kind: 'ok', value: null };
  if (result.kind !== 'ok') return result;
  const key = Buffer.from(textOf(fieldsOf(result.value['data'])['key']) ?? '', 'base64');
  const isValidKey = result.value.metadata.labels?.[MANAGED_BY] === MANAGER && key.length === KEY_BYTES;
  return { kind: 'ok', value: isValidKey ? key : null };
};

export const withRollbackKey = async (
  context: Work,
  use: (key: Uint8Array | null) => Promise<TaskResult>,
): Promise<TaskResult> => {
  if (context.plan.via !== 'apply') return use(null);
  const key = await readRollbackKey(context.application.cluster, context.stable);
  return key.kind === 'ok' ? use(key.value) : problemResult(context, buildRollbackKeyRef(context.stable), key);
};

/** Stable owns the rollback key's Secret, so that the Secret is deleted with the Deployment. */
const buildRollbackKeySecret = (
  { name, namespace }: ObjectRef,
  { apiVersion, kind, metadata }: KubeObject,
): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: {
    name,
    namespace,
    labels: { [MANAGED_BY]: MANAGER },
    ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid ?? '' }],
  },
  data: { key: randomBytes(KEY_BYTES).toString('base64') },
});

/**
 * A release continues without the rollback key if it cannot be created, because earlier versions of the action needed
 * no permission for it.
 */
export const createRollbackKey = (context: Work): Task => {
  const ref = buildRollbackKeyRef(context.stable);
  const changesConfig = context.plan.changes.some(
    (change) => change.action === 'update' && change.ref.kind === 'ConfigMap',
  );
  const note = `The earlier content of changed ConfigMaps stays readable in their annotation canary-rollout.github.io/previous. To have it encrypted, allow \`get\` and \`create\` on Secrets`;
  const ensureRollbackKey = async (): Promise<TaskResult> => {
    const result = await withObject(context, context.stable, (stable) =>
      stable === null
        ? DONE
        : update(context, ref, (live) =>
            live === null ? createRequest(ref, buildRollbackKeySecret(ref, stable)) : null,
          ),
    );
    if (result.kind !== 'failed') return result;
    return changesConfig ? { kind: 'done', note } : DONE;
  };
  return { key: 'rollback-key', run: ensureRollbackKey };
};
