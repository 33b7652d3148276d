// Reads the user's objects in a namespace, field by field.
import { getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import type { E2eKubeClient } from '../../../harness/kube.ts';
import { TOPIC_GROUP } from './application.ts';

/** Each field's value as JSON, by a path such as `spec.template.spec.containers[app].image`. */
export type ObjectFields = ReadonlyMap<string, string>;

/** The fields of each object, by a name such as `Deployment/web`. */
export type ClusterSnapshot = ReadonlyMap<string, ObjectFields>;

export const LAST_APPLIED_PATH = 'metadata.annotations.kubectl.kubernetes.io/last-applied-configuration';

/** Jobs are left out, because no rollback undoes a migration. */
const COLLECTIONS = {
  ConfigMap: 'api/v1/configmaps',
  Secret: 'api/v1/secrets',
  Service: 'api/v1/services',
  ServiceAccount: 'api/v1/serviceaccounts',
  PersistentVolumeClaim: 'api/v1/persistentvolumeclaims',
  Deployment: 'apis/apps/v1/deployments',
  StatefulSet: 'apis/apps/v1/statefulsets',
  CronJob: 'apis/batch/v1/cronjobs',
  Role: 'apis/rbac.authorization.k8s.io/v1/roles',
  RoleBinding: 'apis/rbac.authorization.k8s.io/v1/rolebindings',
  NetworkPolicy: 'apis/networking.k8s.io/v1/networkpolicies',
  HTTPRoute: 'apis/gateway.networking.k8s.io/v1/httproutes',
  Topic: `apis/${TOPIC_GROUP}/v1/topics`,
} as const;

export type SnapshotKind = keyof typeof COLLECTIONS;

const IGNORED_PATHS: readonly RegExp[] = [
  /^(?:status|kind|apiVersion|metadata\.(?:resourceVersion|creationTimestamp|generation|managedFields))$/,
  /annotations\.canary-rollout\.github\.io\//,
  // The Deployment, volume and StatefulSet controllers write these.
  /^metadata\.annotations\.(?:deployment|pv)\.kubernetes\.io\//,
  /^spec\.volumeName$/,
  /^metadata\.ownerReferences\[db\]/,
];

const isBookkeeping = (kind: string, object: KubeObject): boolean =>
  (kind === 'ConfigMap' || kind === 'Secret') &&
  (object.metadata.labels?.['app.kubernetes.io/managed-by'] === 'canary-rollout' ||
    getStringAtPath(object, 'type') === 'helm.sh/release.v1');

const isPlainObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const toSortedJson = (value: unknown): string =>
  JSON.stringify(value, (_, item: unknown) =>
    isPlainObject(item) ? Object.fromEntries(Object.entries(item).toSorted(([a], [b]) => a.localeCompare(b))) : item,
  );

/** Leaves out the action's annotations, and an `annotations` that is empty without them. */
const parseLastApplied = (text: string): unknown =>
  JSON.parse(text, (key, value: unknown) => {
    const isEmpty = key === 'annotations' && Object.keys(value ?? {}).length === 0;
    return isEmpty || key.startsWith('canary-rollout.github.io/') ? undefined : value;
  });

/** A list of named entries, such as `env`, has fields for each entry. Any other list is one field. */
export const flattenObject = (object: object): ObjectFields => {
  const fields = new Map<string, string>();
  const addFields = (path: string, value: unknown): void => {
    if (IGNORED_PATHS.some((pattern) => pattern.test(path))) return;
    if (path === LAST_APPLIED_PATH) fields.set(path, toSortedJson(parseLastApplied(String(value))));
    else if (isPlainObject(value)) for (const [key, child] of Object.entries(value)) addFields(`${path}.${key}`, child);
    else if (Array.isArray(value) && value.every((entry) => getStringAtPath(entry, 'name') !== ''))
      for (const entry of value) addFields(`${path}[${getStringAtPath(entry, 'name')}]`, entry);
    else fields.set(path, toSortedJson(value));
  };
  for (const [key, value] of Object.entries(object)) addFields(key, value);
  return fields;
};

/** An object that is being deleted counts as gone. */
export const listLiveObjects = async (
  kube: E2eKubeClient,
  namespace: string,
  kind: SnapshotKind,
): Promise<readonly KubeObject[]> => {
  const objects = await kube.list(`/${COLLECTIONS[kind].replace(/\w+$/, `namespaces/${namespace}/$&`)}`);
  return objects.filter((object) => getStringAtPath(object, 'metadata', 'deletionTimestamp') === '');
};

export const takeClusterSnapshot = async (kube: E2eKubeClient, namespace: string): Promise<ClusterSnapshot> => {
  const snapshot = new Map<string, ObjectFields>();
  for (const kind of Object.keys(COLLECTIONS) as SnapshotKind[])
    for (const object of await listLiveObjects(kube, namespace, kind))
      if (!isBookkeeping(kind, object)) snapshot.set(`${kind}/${object.metadata.name}`, flattenObject(object));
  return snapshot;
};

/** Returns a field's value, or undefined if the object or the field does not exist. */
export const readSnapshotField = (snapshot: ClusterSnapshot, name: string, path: string): unknown => {
  const json = snapshot.get(name)?.get(path);
  return json === undefined ? undefined : JSON.parse(json);
};
