// Compares the wanted objects with the cluster: finds their kinds, checks permissions, and sends each change as a dry run.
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
  /** The object as the files or the chart have it. */
  readonly desired: KubeObject;
  /** The object after the release. Once the dry run is sent, as the API server returns it. */
  readonly next: KubeObject;
  /** null: nothing to write. */
  readonly request: Request | null;
}

/** null: the cluster does not serve its kind. */
export type Locate = (object: KubeObject) => ObjectRef | null;

export const placed = (object: KubeObject, { name, namespace }: ObjectRef): KubeObject => {
  const { namespace: _own, ...metadata } = object.metadata;
  return { ...object, metadata: { ...metadata, name, ...(namespace !== '' && { namespace }) } };
};

export const isSameObject = (namespace: string, first: KubeObject, second: KubeObject): boolean =>
  first.kind === second.kind &&
  groupOf(first) === groupOf(second) &&
  first.metadata.name === second.metadata.name &&
  (first.metadata.namespace || namespace) === (second.metadata.namespace || namespace);

/** The kinds that the CRDs of the release will add. */
const definedKinds = (objects: readonly KubeObject[]): readonly ServedKind[] =>
  objects
    .filter(({ kind }) => kind === 'CustomResourceDefinition')
    .flatMap(({ spec }) => {
      const { group, names, scope, versions } = fieldsOf(spec);
      const [kind, plural] = [textOf(fieldsOf(names)['kind']) ?? '', textOf(fieldsOf(names)['plural']) ?? ''];
      return listOf(versions).map((one) => ({
        apiVersion: `${group}/${fieldsOf(one)['name']}`,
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
  const served = await cluster.kinds([...new Set(objects.map(({ apiVersion }) => apiVersion))], signal);
  if (served.kind !== 'ok') return problem([problemFinding(served, 'API discovery', cluster.server)]);
  const kinds = [...served.value, ...definedKinds(objects)];
  return ok(({ apiVersion, kind, metadata }) => {
    const found = kinds.find((one) => one.apiVersion === apiVersion && one.kind === kind);
    if (found === undefined) return null;
    const name = metadata.name || `${fieldsOf(metadata)['generateName']}${rolloutId.slice(0, 5).toLowerCase()}`;
    return {
      apiVersion,
      kind,
      plural: found.plural,
      namespace: found.isNamespaced ? metadata.namespace || namespace : '',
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

export const refusal = ({ application }: Planning, ref: ObjectRef, answer: CallProblem): Finding => {
  const found = problemFinding(answer, objectText(ref), application.cluster.server);
  const message = `${objectText(ref)}: ${application.secrets.hideValues(answer.kind === 'invalid' ? answer.message : found.message)}`;
  if (found.rule !== 'api-rejected') return { ...found, message };
  const isImmutable = isJob(ref) && answer.message.includes('immutable');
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
  located: readonly { readonly ref: ObjectRef; readonly object: KubeObject }[],
): Promise<Read> => {
  const answers = await inBatches(located, async (one) => ({ ...one, answer: await cluster.read(one.ref, signal) }));
  const items = answers.flatMap(({ ref, object, answer }): readonly Item[] => {
    const desired = placed(object, ref);
    if (answer.kind === 'missing') {
      const next = via === 'apply' ? withLastApplied(desired) : desired;
      return [{ ref, live: null, desired, next, request: createRequest(ref, next) }];
    }
    if (answer.kind !== 'ok') return [];
    const next = merge(desired, answer.value);
    return [{ ref, live: answer.value, desired, next, request: patchRequest(ref, answer.value, next, false) }];
  });
  const problems = answers.flatMap(({ ref, answer }) =>
    answer.kind === 'ok' || answer.kind === 'missing' ? [] : [{ ref, answer }],
  );
  return { items, problems };
};

/** Defaults and other spellings, such as `0.5` for `500m`, are no change. `missing`: the release creates its namespace or CRD. */
export const dryRunItems = async (
  planning: Planning,
  items: readonly Item[],
  { isLenient, mayBeMissing }: { readonly isLenient: boolean; readonly mayBeMissing: boolean },
): Promise<{ readonly items: readonly Item[]; readonly findings: readonly Finding[] }> => {
  const { application, signal } = planning;
  const results = await inBatches(items, async (item): Promise<{ item: Item; refused?: Finding }> => {
    if (item.request === null) return { item };
    const answer = await application.cluster.send(
      { ...item.request, ...(isLenient && { isLenient }) },
      { dryRun: true, signal },
    );
    if (answer.kind === 'missing' && mayBeMissing) return { item };
    // A binding to a Role that the release creates first.
    if (answer.kind === 'missing' && item.ref.kind.endsWith('RoleBinding')) return { item };
    if (answer.kind !== 'ok') return { item, refused: refusal(planning, item.ref, answer) };
    const isSame = item.live !== null && canonical(writable(item.live)) === canonical(writable(answer.value));
    return { item: { ...item, next: answer.value, request: isSame ? null : item.request } };
  });
  return { items: results.map(({ item }) => item), findings: results.flatMap(({ refused }) => refused ?? []) };
};
