import { type FencingToken, MARK_PREFIX, markOn, markPath } from '../../kube/objects/fencing-tokens.ts';
import { jsonPatch, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import { manifestHash } from '../../kube/objects/manifest.ts';
import type { KubeObject, ObjectRef, Request } from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { WorkloadRequest } from '../../ports/workload.ts';
import { fieldsOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { SEND_MS } from './remove.ts';

const KEY = `${MARK_PREFIX}first-release`;

const markOf = ({ version }: Pick<WorkloadRequest, 'version'>): FencingToken | null =>
  version.kind === 'manifest' ? { key: KEY, value: manifestHash(version.manifest) } : null;

/** The creation with the mark of a first release that has not ended: a runner that is lost leaves it to the next run. */
export const firstMark = (creation: Request, request: WorkloadRequest): Request => {
  const mark = markOf(request);
  const body = fieldsOf(creation.body);
  const metadata = fieldsOf(body['metadata']);
  const labels = { ...fieldsOf(metadata['labels']), ...(mark === null ? {} : { [mark.key]: mark.value }) };
  return { ...creation, body: { ...body, metadata: { ...metadata, labels } } as Json };
};

/** Whether this Deployment is of a first release that did not end, and of the same version; null: it is of none. */
export const unfinishedFirst = (object: KubeObject, request: WorkloadRequest): 'same' | 'other' | null => {
  const mark = markOf(request);
  const found = markOn(object, { key: KEY, value: '' });
  if (found === null || mark === null) return null;
  return found === mark.value ? 'same' : 'other';
};

/** Best effort: a mark that stays makes the next run look whether the Deployment is ready, and no more. */
export const forgetFirst = async (cluster: Cluster, ref: ObjectRef): Promise<void> => {
  const found = await cluster.read(ref, AbortSignal.timeout(SEND_MS));
  const value = found.kind === 'ok' ? markOn(found.value, { key: KEY, value: '' }) : null;
  if (value === null) return;
  const path = markPath(ref.kind, { key: KEY, value });
  const request = jsonPatch(ref, [testOf(path, value), removeAt(path)]);
  await cluster.send(request, { dryRun: false, signal: AbortSignal.timeout(SEND_MS) });
};
