// The Secret with the key that encrypts the earlier content of a Deployment's objects. See objects/previous.ts.
import { randomBytes } from 'node:crypto';
import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import { type KubeObject, type ObjectRef, objectRef, SECRET } from '../../kube/objects/objects.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { createRequest } from '../objects/apply.ts';
import { KEY_BYTES } from '../objects/previous.ts';
import { DONE, deadline, problemResult, type Task, type TaskResult, update, type Work, withObject } from './task.ts';

const keyRef = ({ namespace, name }: ObjectRef): ObjectRef =>
  objectRef(SECRET, namespace, fitName(`${name}-rollback-key`, 253));

/** The value is null if there is no key, or if these credentials may not read it. */
export const readRollbackKey = async (cluster: Cluster, stable: ObjectRef): Promise<CallResult<Uint8Array | null>> => {
  const answer = await cluster.read(keyRef(stable), deadline());
  if (answer.kind === 'missing' || answer.kind === 'forbidden') return { kind: 'ok', value: null };
  if (answer.kind !== 'ok') return answer;
  const key = Buffer.from(textOf(fieldsOf(answer.value['data'])['key']) ?? '', 'base64');
  const isOurs = answer.value.metadata.labels?.[MANAGED_BY] === MANAGER && key.length === KEY_BYTES;
  return { kind: 'ok', value: isOurs ? key : null };
};

export const withRollbackKey = async (
  work: Work,
  use: (key: Uint8Array | null) => Promise<TaskResult>,
): Promise<TaskResult> => {
  if (work.plan.via !== 'apply') return use(null);
  const key = await readRollbackKey(work.application.cluster, work.stable);
  return key.kind === 'ok' ? use(key.value) : problemResult(work, keyRef(work.stable), key);
};

/** Stable owns the Secret, so that it is deleted with the Deployment. */
const buildKey = ({ name, namespace }: ObjectRef, { apiVersion, kind, metadata }: KubeObject): KubeObject => ({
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

/** A release goes on without the key, because earlier versions needed no permission for it. */
export const createRollbackKey = (work: Work): Task => {
  const ref = keyRef(work.stable);
  const changesConfig = work.plan.changes.some(
    (change) => change.action === 'update' && change.ref.kind === 'ConfigMap',
  );
  const note = `The earlier content of changed ConfigMaps stays readable in their annotation canary-rollout.github.io/previous. To have it encrypted, allow \`get\` and \`create\` on Secrets`;
  const run = async (): Promise<TaskResult> => {
    const result = await withObject(work, work.stable, (stable) =>
      stable === null
        ? DONE
        : update(work, ref, (live) => (live === null ? createRequest(ref, buildKey(ref, stable)) : null)),
    );
    if (result.kind !== 'failed') return result;
    return changesConfig ? { kind: 'done', note } : DONE;
  };
  return { key: 'rollback-key', run };
};
