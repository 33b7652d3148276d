// Compares the desired objects with the cluster. It resolves their kinds, checks RBAC permissions, and sends each
// change as a dry run.
import { type Finding, finding } from '../../findings/finding.ts';
import {
  groupOf,
  type KubeObject,
  type ObjectRef,
  type Permission,
  type Request,
  refText,
} from '../../kube/objects/objects.ts';
import type { CallProblem, ServedKind } from '../../ports/cluster.ts';
import { problemFinding } from '../../rules/cluster/api-errors.ts';
import { inBatches } from '../../util/batches.ts';
import { canonical, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { createRequest, patchRequest, withLastApplied } from '../objects/apply.ts';
import { writable } from '../objects/merge.ts';
import { isJob } from '../objects/workloads.ts';
import type { Loaded } from '../source.ts';
import type { Planning, Wanted } from './planning.ts';

export interface Item {
  readonly ref: ObjectRef;
  readonly live: KubeObject | null;
  /** The object as it is written in the manifests or the rendered chart. */
  readonly desired: KubeObject;
  /** The object as it will be after the release. After the dry run, this is the API server's response. */
  readonly next: KubeObject;
  /** The request that applies the change, or null if the object is already up to date. */
  readonly request: Request | null;
}

/** Resolves an object to its API reference. Returns null if the cluster does not serve its kind. */
export type Locate = (object: KubeObject) => ObjectRef | null;

export const placed = (object: KubeObject, { name, namespace }: ObjectRef): KubeObject => {
  const { namespace: _own, ...metadata } = object.metadata;
  return { ...object, metadata: { ...metadata, name, ...(namespace !== '' && { namespace }) } };
};

export const isSameObject = (namespace: string, a: KubeObject, b: KubeObject): boolean =>
  a.kind === b.kind &&
  groupOf(a) === groupOf(b) &&
  a.metadata.name === b.metadata.name &&
  (a.metadata.namespace || namespace) === (b.metadata.namespace || namespace);

/** Lists the kinds that the release's own CRDs will add to the cluster. */
const listKindsDefinedByCrds = (objects: readonly KubeObject[]): readonly ServedKind[] =>
  objects
    .filter(({ kind }) => kind === 'CustomResourceDefinition')
    .flatMap(({ spec }) => {
      const { group, names, scope, versions } = fieldsOf(spec);
      const [kind, plural] = [textOf(fieldsOf(names)['kind']) ?? '', textOf(fieldsOf(names)['plural']) ?? ''];
      return listOf(versions).map((version) => ({
        apiVersion: `${group}/${fieldsOf(version)['name']}`,
        kind,
        plural,
        isNamespaced: scope !== 'Cluster',
      }));
    });

export const locator = async (
  {
    application: { cluster },
    namespace,
    rolloutId,
    signal,
  }: Pick<Planning, 'application' | 'namespace' | 'rolloutId' | 'signal'>,
  objects: readonly KubeObject[],
): Promise<Loaded<Locate>> => {
  const servedKinds = await cluster.kinds([...new Set(objects.map(({ apiVersion }) => apiVersion))], signal);
  if (servedKinds.kind !== 'ok') return problem([problemFinding(servedKinds, 'API discovery', cluster.server)]);
  const kinds = [...servedKinds.value, ...listKindsDefinedByCrds(objects)];
  return ok(({ apiVersion, kind, metadata }) => {
    const servedKind = kinds.find((candidate) => candidate.apiVersion === apiVersion && candidate.kind === kind);
    if (servedKind === undefined) return null;
    const name = metadata.name || `${fieldsOf(metadata)['generateName']}${rolloutId.slice(0, 5).toLowerCase()}`;
    return {
      apiVersion,
      kind,
      plural: servedKind.plural,
      namespace: servedKind.isNamespaced ? metadata.namespace || namespace : '',
      name,
    };
  });
};

export const unknownKind = ({ apiVersion, kind, metadata }: KubeObject): Finding =>
  finding(
    'application-kind-unknown',
    `${kind} ${metadata.name}`,
    `The cluster does not serve ${kind} in ${apiVersion}`,
    'Install its CRD, or fix `apiVersion`',
  );

export const objectText = (ref: ObjectRef): string => (ref.namespace === '' ? `${ref.kind} ${ref.name}` : refText(ref));

export const permissionOn = (ref: Omit<ObjectRef, 'name'>, verbs: readonly string[]): Permission => ({
  group: groupOf(ref),
  resource: ref.plural,
  verbs,
  namespace: ref.namespace,
  why: 'release the objects of the application',
});

export const refusal = ({ application }: Planning, ref: ObjectRef, error: CallProblem): Finding => {
  const apiFinding = problemFinding(error, objectText(ref), application.cluster.server);
  const message = `${objectText(ref)}: ${application.secrets.hideValues(error.kind === 'invalid' ? error.message : apiFinding.message)}`;
  if (apiFinding.rule !== 'api-rejected') return { ...apiFinding, message };
  const isImmutable = isJob(ref) && error.message.includes('immutable');
  const advice = isImmutable
    ? `A Job cannot be changed. To run it again before the canary, add \`migrations: job/${ref.name}\``
    : null;
  return finding('application-object-refused', objectText(ref), message, advice);
};

export interface Read {
  readonly items: readonly Item[];
  readonly problems: readonly { readonly ref: ObjectRef; readonly answer: CallProblem }[];
}

export const readItems = async (
  { application: { cluster }, signal }: Planning,
  { via, merge }: Pick<Wanted, 'via' | 'merge'>,
  locatedObjects: readonly { readonly ref: ObjectRef; readonly object: KubeObject }[],
): Promise<Read> => {
  const results = await inBatches(locatedObjects, async (entry) => ({
    ...entry,
    answer: await cluster.read(entry.ref, signal),
  }));
  const items = results.flatMap(({ ref, object, answer }): readonly Item[] => {
    const desired = placed(object, ref);
    if (answer.kind === 'missing') {
      const next = via === 'apply' ? withLastApplied(desired) : desired;
      return [{ ref, live: null, desired, next, request: createRequest(ref, next) }];
    }
    if (answer.kind !== 'ok') return [];
    const next = merge(desired, answer.value);
    return [{ ref, live: answer.value, desired, next, request: patchRequest(ref, answer.value, next, false) }];
  });
  const problems = results.flatMap(({ ref, answer }) =>
    answer.kind === 'ok' || answer.kind === 'missing' ? [] : [{ ref, answer }],
  );
  return { items, problems };
};

/**
 * Dry-runs each write, so that defaults and equivalent spellings, such as `0.5` for `500m`, do not count as changes.
 * `mayBeMissing` tolerates a 404, for a release that creates its own namespace or CRD.
 */
export const dryRunItems = async (
  planning: Planning,
  items: readonly Item[],
  { isLenient, mayBeMissing }: { readonly isLenient: boolean; readonly mayBeMissing: boolean },
): Promise<{ readonly items: readonly Item[]; readonly findings: readonly Finding[] }> => {
  const { application, signal } = planning;
  const results = await inBatches(items, async (item): Promise<{ item: Item; refused?: Finding }> => {
    if (item.request === null) return { item };
    const result = await application.cluster.send(
      { ...item.request, ...(isLenient && { isLenient }) },
      { dryRun: true, signal },
    );
    if (result.kind === 'missing' && mayBeMissing) return { item };
    // The dry run of a RoleBinding gets a 404 if the same release creates its Role.
    if (result.kind === 'missing' && item.ref.kind.endsWith('RoleBinding')) return { item };
    if (result.kind !== 'ok') return { item, refused: refusal(planning, item.ref, result) };
    const isSame = item.live !== null && canonical(writable(item.live)) === canonical(writable(result.value));
    return { item: { ...item, next: result.value, request: isSame ? null : item.request } };
  });
  return { items: results.map(({ item }) => item), findings: results.flatMap(({ refused }) => refused ?? []) };
};
