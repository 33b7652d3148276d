// Reads a namespace in a form that can be compared with another namespace.
import type { HelmApp } from '../app.ts';

/** The value of each field, by a path such as `Deployment/web.spec.replicas`. */
export type NamespaceSnapshot = ReadonlyMap<string, unknown>;

interface ListedObject {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
  readonly involvedObject?: { readonly name: string };
}

const KINDS = 'configmaps,secrets,services,deployments,jobs,leases,httproutes,roles';
/**
 * Helm's history is compared through Helm. The record for `command: rollback` and the release history are meant to stay.
 * Before Kubernetes 1.24, each ServiceAccount has a token Secret with a random name.
 */
const IGNORED_OBJECTS = /^sh\.helm\.release\.|^(?:web|api)-rollback-|^canary-history-|^(?:default|releaser)-token-/;
const SERVER_SET_FIELDS = /\.(?:status|clusterIPs?|uid|resourceVersion|creationTimestamp|generation)$|controller-uid$/;
/** These annotations are meant to stay after a release. Any other annotation of the action is a leftover. */
const RECORD_ANNOTATIONS =
  /\.canary-rollout\.github\.io\/(?:application|last-release|previous-encrypted|helm-revision)$/;
const JOB_ANNOTATIONS = /^Job\/.*\.canary-rollout\.github\.io\/(?:migration|created-by)$/;

const listObjects = async (app: HelmApp, ...args: readonly string[]): Promise<readonly ListedObject[]> => {
  const text = await app.kubectl(['get', ...args, '--output=json']);
  return (JSON.parse(text.replaceAll(app.namespace, 'NAMESPACE')) as { items: ListedObject[] }).items;
};

export const readNamespaceSnapshot = async (app: HelmApp): Promise<NamespaceSnapshot> => {
  const fields = new Map<string, unknown>();
  const addFields = (path: string, value: unknown): void => {
    if ([SERVER_SET_FIELDS, RECORD_ANNOTATIONS, JOB_ANNOTATIONS].some((pattern) => pattern.test(path))) return;
    if (typeof value !== 'object' || value === null) fields.set(path, value);
    else for (const [key, child] of Object.entries(value)) addFields(`${path}.${key}`, child);
  };
  for (const object of await listObjects(app, KINDS))
    if (!IGNORED_OBJECTS.test(object.metadata.name)) addFields(`${object.kind}/${object.metadata.name}`, object);
  const manifest = await app.helm('get', 'manifest', 'shop');
  if (manifest.ok)
    addFields('Helm/shop', {
      manifest: manifest.output.replaceAll(app.namespace, 'NAMESPACE'),
      revisions: await app.revisions(),
    });
  return fields;
};

export const listSnapshotDifferences = (actual: NamespaceSnapshot, expected: NamespaceSnapshot): readonly string[] =>
  [...new Set([...actual.keys(), ...expected.keys()])]
    .filter((path) => actual.get(path) !== expected.get(path))
    .map((path) => `${path} is ${actual.get(path)}, and should be ${expected.get(path)}`);

/** Lists the names of the Jobs that have started, in order. Events also show the Jobs that were deleted since. */
export const listStartedJobs = async (app: HelmApp): Promise<readonly (string | undefined)[]> => {
  const events = await listObjects(app, 'events', '--field-selector=involvedObject.kind=Job,reason=SuccessfulCreate');
  return events
    .toSorted((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
    .map(({ involvedObject }) => involvedObject?.name);
};
