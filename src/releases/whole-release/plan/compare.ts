// Compares the desired objects with the cluster. It resolves their kinds, checks RBAC permissions, and sends each
// change as a dry run.
import { sendStrictDryRun } from '../../../base/calls/strict-dry-run.ts';
import { createFinding, type Finding, type ReportFinding } from '../../../base/findings/finding.ts';
import { getApiGroup, type KubeObject, type Permission, type WriteRequest } from '../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { isJobKind } from '../../../base/kube/workloads.ts';
import type { CallProblem, ServedKind } from '../../../base/ports/cluster.ts';
import { mapConcurrently } from '../../../base/util/concurrency.ts';
import { asArray, asRecord, asString, toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { toApiErrorFinding } from '../../../preflight/rules/cluster/api-errors.ts';
import { buildCreateRequest, buildMergePatchRequest, withLastAppliedAnnotation } from '../objects/apply.ts';
import { withoutServerSetFields } from '../objects/merge.ts';
import type { ResultOrFindings } from '../source/manifests.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';

export interface PlannedObject {
  readonly ref: ObjectRef;
  readonly live: KubeObject | null;
  /** The object as it is written in the manifests or the rendered chart. */
  readonly desired: KubeObject;
  /** The object as it will be after the release. After the dry run, this is the API server's response. */
  readonly afterRelease: KubeObject;
  /** The request that applies the change, or null if the object is already up to date. */
  readonly request: WriteRequest | null;
}

/** Resolves an object to its API reference. Returns null if the cluster does not serve its kind. */
export type ObjectLocator = (object: KubeObject) => ObjectRef | null;

export const withNameAndNamespace = (object: KubeObject, { name, namespace }: ObjectRef): KubeObject => {
  const { namespace: _own, ...metadata } = object.metadata;
  return { ...object, metadata: { ...metadata, name, ...(namespace !== '' && { namespace }) } };
};

export const isSameKubeObject = (namespace: string, a: KubeObject, b: KubeObject): boolean =>
  a.kind === b.kind &&
  getApiGroup(a) === getApiGroup(b) &&
  a.metadata.name === b.metadata.name &&
  (a.metadata.namespace || namespace) === (b.metadata.namespace || namespace);

/** Lists the kinds that the release's own CRDs will add to the cluster. */
const listKindsDefinedByCrds = (objects: readonly KubeObject[]): readonly ServedKind[] =>
  objects
    .filter(({ kind }) => kind === 'CustomResourceDefinition')
    .flatMap(({ spec }) => {
      const { group, names, scope, versions } = asRecord(spec);
      const kind = asString(asRecord(names)['kind']) ?? '';
      const plural = asString(asRecord(names)['plural']) ?? '';
      return asArray(versions).map((version) => ({
        apiVersion: `${group}/${asRecord(version)['name']}`,
        kind,
        plural,
        isNamespaced: scope !== 'Cluster',
      }));
    });

/** Names an object that has only `generateName`. Objects with the same prefix are numbered from the second on. */
export const generateObjectName = (object: KubeObject, objects: readonly KubeObject[], rolloutId: string): string => {
  const getPrefix = ({ metadata }: KubeObject): unknown => asRecord(metadata)['generateName'];
  const position = objects
    .filter((other) => !other.metadata.name && other.kind === object.kind && getPrefix(other) === getPrefix(object))
    .indexOf(object);
  return `${getPrefix(object)}${rolloutId.slice(0, 5).toLowerCase()}${position > 0 ? position + 1 : ''}`;
};

export const createObjectRefResolver = async (
  {
    wholeRelease: { cluster },
    namespace,
    rolloutId,
    signal,
  }: Pick<PlanningContext, 'wholeRelease' | 'namespace' | 'rolloutId' | 'signal'>,
  objects: readonly KubeObject[],
): Promise<ResultOrFindings<ObjectLocator>> => {
  const servedKinds = await cluster.listKinds([...new Set(objects.map(({ apiVersion }) => apiVersion))], signal);
  if (servedKinds.kind !== 'ok') return problem([toApiErrorFinding(servedKinds, 'API discovery', cluster.server)]);
  const kinds = [...servedKinds.value, ...listKindsDefinedByCrds(objects)];
  return ok((object) => {
    const { apiVersion, kind, metadata } = object;
    const servedKind = kinds.find((candidate) => candidate.apiVersion === apiVersion && candidate.kind === kind);
    if (servedKind === undefined) return null;
    const name = metadata.name || generateObjectName(object, objects, rolloutId);
    return {
      apiVersion,
      kind,
      plural: servedKind.plural,
      namespace: servedKind.isNamespaced ? metadata.namespace || namespace : '',
      name,
    };
  });
};

export const reportUnknownKind = ({ apiVersion, kind, metadata }: KubeObject, report: ReportFinding): void =>
  report('application-kind-unknown', {
    where: `${kind} ${metadata.name}`,
    message: `The cluster does not serve ${kind} in ${apiVersion}`,
    advice: 'Install its CRD, or fix `apiVersion`',
  });

export const formatObjectName = (ref: ObjectRef): string =>
  ref.namespace === '' ? `${ref.kind} ${ref.name}` : formatObjectRef(ref);

export const buildObjectPermission = (ref: Omit<ObjectRef, 'name'>, verbs: readonly string[]): Permission => ({
  group: getApiGroup(ref),
  resource: ref.plural,
  verbs,
  namespace: ref.namespace,
  why: 'release the objects of the application',
});

export const toObjectFinding = ({ wholeRelease }: PlanningContext, ref: ObjectRef, error: CallProblem): Finding => {
  const apiFinding = toApiErrorFinding(error, formatObjectName(ref), wholeRelease.cluster.server);
  const message = `${formatObjectName(ref)}: ${error.kind === 'invalid' ? error.message : apiFinding.message}`;
  if (apiFinding.rule !== 'api-rejected') return { ...apiFinding, message };
  const isImmutable = isJobKind(ref) && error.message.includes('immutable');
  const advice = isImmutable
    ? `A Job cannot be changed. To run it again before the canary, add \`migrations: job/${ref.name}\`. To run it after each release, annotate it with \`helm.sh/hook: post-upgrade\``
    : null;
  return createFinding('application-object-refused', { where: formatObjectName(ref), message, advice });
};

export interface PlannedObjectsResult {
  readonly items: readonly PlannedObject[];
  readonly problems: readonly { readonly ref: ObjectRef; readonly answer: CallProblem }[];
}

export const readLiveObjectsAndDiff = async (
  { wholeRelease: { cluster }, signal }: PlanningContext,
  { via, undoneDigest, merge }: Pick<DesiredRelease, 'via' | 'undoneDigest' | 'merge'>,
  locatedObjects: readonly { readonly ref: ObjectRef; readonly object: KubeObject }[],
): Promise<PlannedObjectsResult> => {
  const results = await mapConcurrently(locatedObjects, async (entry) => ({
    ...entry,
    answer: await cluster.read(entry.ref, signal),
  }));
  const items: PlannedObject[] = [];
  const problems: PlannedObjectsResult['problems'][number][] = [];
  for (const { ref, object, answer } of results) {
    const desired = withNameAndNamespace(object, ref);
    if (answer.kind === 'ok') {
      const live = answer.value;
      const afterRelease = merge(desired, live);
      items.push({ ref, live, desired, afterRelease, request: buildMergePatchRequest(ref, live, afterRelease, false) });
    } else if (answer.kind === 'missing') {
      const next = via === 'apply' && undoneDigest === undefined ? withLastAppliedAnnotation(desired) : desired;
      items.push({ ref, live: null, desired, afterRelease: next, request: buildCreateRequest(ref, next) });
    } else {
      problems.push({ ref, answer });
    }
  }
  return { items, problems };
};

interface DryRunOptions {
  readonly isLenient: boolean;
  readonly mayBeMissing: boolean;
  /** True for an object that another tool writes, with its own permissions, and replaces if it must. */
  readonly canSkipDryRun?: (item: PlannedObject) => boolean;
}

/**
 * Dry-runs each write, so that defaults and equivalent spellings, such as `0.5` for `500m`, do not count as changes.
 * `mayBeMissing` tolerates a 404, for a release that creates its own namespace or CRD.
 */
export const dryRunPlannedObjects = async (
  planning: PlanningContext,
  items: readonly PlannedObject[],
  { isLenient, mayBeMissing, canSkipDryRun }: DryRunOptions,
): Promise<{ readonly items: readonly PlannedObject[]; readonly findings: readonly Finding[] }> => {
  const { wholeRelease, signal } = planning;
  const changedKinds = listKindsDefinedByCrds(
    items.filter(({ request }) => request !== null).map(({ afterRelease }) => afterRelease),
  );
  const results = await mapConcurrently(items, async (item): Promise<{ item: PlannedObject; refused?: Finding }> => {
    if (item.request === null) return { item };
    const request = { ...item.request, ...(isLenient && { dropsUnknownFields: isLenient }) };
    const result = await sendStrictDryRun(wholeRelease.cluster, request, request.body, signal);
    if (result.kind === 'missing' && mayBeMissing) return { item };
    // A custom resource is validated against the old schema, which the release's CRD replaces.
    const hasNewSchema = changedKinds.some(
      ({ apiVersion, kind }) => apiVersion === item.ref.apiVersion && kind === item.ref.kind,
    );
    if (hasNewSchema && (result.kind === 'invalid' || result.kind === 'missing')) return { item };
    // The dry run of a RoleBinding gets a 404 if the same release creates its Role.
    if (result.kind === 'missing' && item.ref.kind.endsWith('RoleBinding')) return { item };
    // The API server validates and admits a migration Job before it finds the earlier Job of that name.
    if (result.kind === 'conflict' && item.live === null && isJobKind(item.ref)) return { item };
    if ((result.kind === 'forbidden' || result.kind === 'invalid') && canSkipDryRun?.(item)) return { item };
    if (result.kind !== 'ok') return { item, refused: toObjectFinding(planning, item.ref, result) };
    const isSame =
      item.live !== null &&
      toCanonicalJson(withoutServerSetFields(item.live)) === toCanonicalJson(withoutServerSetFields(result.value));
    return { item: { ...item, afterRelease: result.value, request: isSame ? null : item.request } };
  });
  return { items: results.map(({ item }) => item), findings: results.flatMap(({ refused }) => refused ?? []) };
};
