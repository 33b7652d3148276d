import { DEPLOYMENT, type KubeObject, objectRef, refText } from '../../kube/objects/objects.ts';
import { readAll } from '../../kube/objects/read.ts';
import type { WorkloadRequest } from '../../ports/workload.ts';
import type { Subject } from '../../rollout/model/outcome.ts';
import type { Released } from '../../rollout/reconciler/run-to-end.ts';
import { fieldsOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { type FirstInput, type FirstReady, teller, watchFirst } from './create.ts';
import { forgetFirst, unfinishedFirst } from './marker.ts';
import { removeUnlessChanged, SEND_MS } from './remove.ts';

/**
 * What a run that was lost left of a first release. The same version is waited for as if this run had made it; one that
 * another version takes the place of is removed, unless it is ready: then it is a stable like any other. null: this run
 * begins as usual.
 */
export const settleFirst = async (
  input: FirstInput,
  asked: WorkloadRequest,
  subject: Subject,
): Promise<Released | null> => {
  const ref = objectRef(DEPLOYMENT, asked.namespace, asked.deployment);
  const found = asked.version.kind === 'manifest' ? await input.cluster.read(ref, AbortSignal.timeout(SEND_MS)) : null;
  const kind = found?.kind === 'ok' ? unfinishedFirst(found.value, asked) : null;
  if (found?.kind !== 'ok' || kind === null) return null;
  const acquired = await input.store.acquire(input.holder, AbortSignal.timeout(60_000));
  if (acquired.kind === 'held' || acquired.kind === 'failed') return null;
  if (acquired.rollout !== null) {
    await input.store.release(true, AbortSignal.timeout(SEND_MS));
    return null;
  }
  const say = teller(input);
  const ready = readyAs(found.value, asked);
  const created = asCreated(found.value);
  if (kind === 'same') {
    say(`${refText(ref)} was created by a run that did not see it ready: it is waited for`);
    return watchFirst(input, ready, subject, created, input.clock.now());
  }
  if (await isReady(input, ready.request)) await forgetFirst(input.cluster, ref);
  else {
    const left = await removeUnlessChanged(input, created, ref);
    say(
      left === null
        ? `${refText(ref)} was left by a first release that never was ready: it is removed for this one`
        : `${refText(ref)} was left by a first release, and stands, because ${left}`,
    );
  }
  await input.store.release(false, AbortSignal.timeout(SEND_MS));
  return null;
};

/** Its own template is what has to become ready. */
const readyAs = (found: KubeObject, asked: WorkloadRequest): FirstReady => {
  const { version } = asked;
  const template = fieldsOf(found['spec'])['template'] as Json;
  return {
    kind: 'first',
    request: version.kind === 'manifest' ? { ...asked, version: { ...version, template } } : asked,
    creation: {
      verb: 'create',
      ref: objectRef(DEPLOYMENT, asked.namespace, asked.deployment),
      contentType: 'application/json',
      body: null,
    },
    findings: [],
    permissions: [],
  };
};

/** After the first generation somebody else has written its spec: it is nobody's to remove. */
const asCreated = (found: KubeObject): KubeObject =>
  found.metadata.generation === 1 ? found : { ...found, spec: null };

const isReady = async ({ cluster, workload }: FirstInput, request: WorkloadRequest): Promise<boolean> => {
  const read = await readAll(cluster, workload.surveys(request), AbortSignal.timeout(SEND_MS));
  // What cannot be read is not removed.
  return read.kind !== 'read' || workload.isUnchanged(read.seen, request);
};
