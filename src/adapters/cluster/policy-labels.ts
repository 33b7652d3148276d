// Gives the action's own objects, such as its state ConfigMap, the labels of stable if an admission policy refuses them
// without. They get none otherwise, because a label also makes an object match the team's selectors.

import { parseDeployment } from '../../base/kube/deployment.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../base/kube/managed.ts';
import { DEPLOYMENT, type KubeObject, POD, SERVICE, type WriteRequest } from '../../base/kube/objects.ts';
import { createListRef, createObjectRef, type ObjectRef } from '../../base/kube/refs.ts';
import { asStringMap, getServiceSelector, type Labels, listSelectorKeys } from '../../base/kube/selecting.ts';
import { buildLabelsForCanaryObject } from '../../base/kube/tracking.ts';
import type { CallResult, Cluster } from '../../base/ports/cluster.ts';
import { asRecord, asRecordArray, asString, toJson, type UnknownRecord } from '../../base/util/shape.ts';

/** The canary's objects are of other kinds, and have the labels of their originals. */
const OWN_KINDS: readonly string[] = ['ConfigMap', 'Secret', 'Lease', 'Job', 'Pod'];

/** The API server's words for a denial (k8s.io/apiserver, pkg/admission/plugin/webhook/errors and policy/validating). */
const POLICY_DENIAL = /admission webhook ".*" denied the request|ValidatingAdmissionPolicy '.*' .*denied request/;

const isDeniedByPolicy = (result: CallResult<unknown>): boolean =>
  (result.kind === 'forbidden' || result.kind === 'invalid') && POLICY_DENIAL.test(result.message);

const readLabels = (object: unknown): Labels => asStringMap(asRecord(asRecord(object)['metadata'])['labels']);
const isOwnObject = (object: unknown): boolean => readLabels(object)[MANAGED_BY_LABEL] === MANAGED_BY_VALUE;

const withDefaultLabels = (object: unknown, labels: Labels): UnknownRecord => ({
  ...asRecord(object),
  metadata: { ...asRecord(asRecord(object)['metadata']), labels: { ...labels, ...readLabels(object) } },
});

interface StableLabels {
  readonly forObjects: Labels;
  readonly forPods: Labels;
}

/** Returns null if stable or the Services cannot be read. `plannedStable` stands for a stable that does not exist yet. */
const readStableLabels = async (
  cluster: Cluster,
  ref: ObjectRef,
  plannedStable: KubeObject | null,
  signal: AbortSignal,
): Promise<StableLabels | null> => {
  const [liveStable, services] = await Promise.all([
    cluster.read(ref, signal),
    cluster.list(createListRef(SERVICE, ref.namespace), signal),
  ]);
  const stable = liveStable.kind === 'ok' ? liveStable.value : plannedStable;
  if (stable === null || services.kind !== 'ok') return null;
  const { labels: podLabels, selector } = parseDeployment(stable);
  const { metadata } = stable;
  const labels = { ...podLabels, ...metadata.labels };
  const forObjects = buildLabelsForCanaryObject({ ...stable, metadata: { ...metadata, labels } });
  // With stable's value in a label that they select by, Services would send users to the action's pod.
  const selectors = [selector, ...services.value.flatMap((service) => getServiceSelector(service) ?? [])];
  const forPods = { ...forObjects };
  for (const key of selectors.flatMap(listSelectorKeys)) if (key in forPods) forPods[key] = MANAGED_BY_VALUE;
  return { forObjects, forPods };
};

const withStableLabels = (request: WriteRequest, { forObjects, forPods }: StableLabels): WriteRequest => {
  const object = withDefaultLabels(request.body, request.ref.kind === POD.kind ? forPods : forObjects);
  if (request.ref.kind !== 'Job' || request.verb !== 'create') return { ...request, body: toJson(object) };
  const spec = asRecord(object['spec']);
  const template = withDefaultLabels(spec['template'], forPods);
  return { ...request, body: toJson({ ...object, spec: { ...spec, template } }) };
};

/** A policy for pods would stop the Job controller, long after the Job itself was accepted. */
const isPodOfJobDenied = async (cluster: Cluster, job: WriteRequest, signal: AbortSignal): Promise<boolean> => {
  const template = asRecord(asRecord(asRecord(job.body)['spec'])['template']);
  if (!isOwnObject(template)) return false;
  const { namespace, name } = job.ref;
  const metadata = { ...asRecord(template['metadata']), namespace, name };
  const body = toJson({ apiVersion: POD.apiVersion, kind: POD.kind, metadata, spec: template['spec'] });
  const pod = { ...job, ref: createObjectRef(POD, namespace, name), body };
  return isDeniedByPolicy(await cluster.send(pod, { dryRun: true, signal }));
};

/** A `sweep` names no Deployment, but the release history that it writes is owned by one. */
const findOwningDeployment = ({ body }: WriteRequest): string | null =>
  asString(
    asRecordArray(asRecord(asRecord(body)['metadata'])['ownerReferences']).find(
      ({ kind }) => kind === DEPLOYMENT.kind,
    )?.['name'],
  );

/** `getStableRef` locates stable for the workload's kind. `deployment` is null for a command that names none. */
export const withPolicyLabels = <Client extends Cluster>(
  cluster: Client,
  deployment: string | null,
  getStableRef: (namespace: string, name: string) => ObjectRef,
): Client => {
  // In a first release, stable's labels are known only from the dry run that creates it.
  let plannedStable: KubeObject | null = null;
  const sendWithPolicyLabels: Cluster['send'] = async (request, options) => {
    const { verb, ref, body } = request;
    if (verb === 'create' && ref.kind === DEPLOYMENT.kind && ref.name === deployment)
      plannedStable = body as KubeObject;
    if (!OWN_KINDS.includes(ref.kind) || !isOwnObject(body)) return cluster.send(request, options);
    const isDenied = await isPodOfJobDenied(cluster, request, options.signal);
    const result = isDenied ? null : await cluster.send(request, options);
    if (result !== null && !isDeniedByPolicy(result)) return result;
    const name = findOwningDeployment(request) ?? deployment;
    const stableRef = name === null ? null : getStableRef(ref.namespace, name);
    const labels = stableRef && (await readStableLabels(cluster, stableRef, plannedStable, options.signal));
    if (labels === null) return result ?? cluster.send(request, options);
    return cluster.send(withStableLabels(request, labels), options);
  };
  return { ...cluster, send: sendWithPolicyLabels };
};
