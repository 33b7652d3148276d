// A canary may need a Role's new rule or an ExternalSecret's new key. Stable still needs what the release removes or
// changes. So before the canary, such an object gets only the release's additions.

import { ANNOTATION_PREFIX, computeShortHash } from '../../../base/kube/fencing-tokens.ts';
import { getApiGroup, getObjectAnnotation, type KubeObject, withSpecFields } from '../../../base/kube/objects.ts';
import { withValueAtPath } from '../../../base/kube/workloads.ts';
import type { UnknownRecord } from '../../../base/util/shape.ts';
import { asRecord, asRecordArray, asString, isRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { withoutAnnotationKeys } from './apply.ts';

/** A list or map whose new entries cannot take anything away from stable. */
interface AdditiveField {
  readonly path: readonly string[];
  /** The field that identifies a list entry. If unset, its whole content does. */
  readonly mergeKey?: string;
}

const RBAC_GROUP = 'rbac.authorization.k8s.io';
const ADDITIVE_FIELDS: Readonly<Record<string, readonly AdditiveField[]>> = {
  [`${RBAC_GROUP}/Role`]: [{ path: ['rules'] }],
  [`${RBAC_GROUP}/ClusterRole`]: [{ path: ['rules'] }],
  [`${RBAC_GROUP}/RoleBinding`]: [{ path: ['subjects'] }],
  [`${RBAC_GROUP}/ClusterRoleBinding`]: [{ path: ['subjects'] }],
  'networking.k8s.io/NetworkPolicy': [{ path: ['spec', 'ingress'] }, { path: ['spec', 'egress'] }],
  'external-secrets.io/ExternalSecret': [
    { path: ['spec', 'data'], mergeKey: 'secretKey' },
    { path: ['spec', 'dataFrom'] },
    { path: ['spec', 'target', 'template', 'data'] },
  ],
  'bitnami.com/SealedSecret': [{ path: ['spec', 'encryptedData'] }],
};

const listAdditiveFields = (object: KubeObject): readonly AdditiveField[] =>
  ADDITIVE_FIELDS[`${getApiGroup(object)}/${object.kind}`] ?? [];

const readFieldValue = (object: KubeObject, { path }: AdditiveField): unknown =>
  path.reduce<unknown>((parent, name) => asRecord(parent)[name], object);

/** Returns the entries of a list or map by their names. An entry without a name is named by its hash. */
const readEntries = (object: KubeObject, field: AdditiveField): readonly (readonly [string, unknown])[] => {
  const value = readFieldValue(object, field);
  if (!Array.isArray(value)) return Object.entries(asRecord(value));
  return value.map((entry) => [
    field.mergeKey === undefined ? computeShortHash(toCanonicalJson(entry)) : String(asRecord(entry)[field.mergeKey]),
    entry,
  ]);
};

const toEntryId = ({ path }: AdditiveField, name: string): string => `${path.join('.')}/${name}`;

export const listAdditiveEntryIds = (object: KubeObject): readonly string[] =>
  listAdditiveFields(object).flatMap((field) => readEntries(object, field).map(([name]) => toEntryId(field, name)));

const withEntries = (
  object: KubeObject,
  { path }: AdditiveField,
  entries: readonly (readonly [string, unknown])[],
  isList: boolean,
): KubeObject =>
  withValueAtPath(object, path, isList ? entries.map(([, entry]) => entry) : Object.fromEntries(entries)) as KubeObject;

/** Adds the properties that only the new schema has. Types, limits and `required` stay as they are. */
const withNewSchemaProperties = (schema: UnknownRecord, next: UnknownRecord): UnknownRecord => {
  const extended = { ...schema };
  for (const key of ['schema', 'openAPIV3Schema', 'items', 'additionalProperties'])
    if (isRecord(schema[key])) extended[key] = withNewSchemaProperties(schema[key], asRecord(next[key]));
  if (!isRecord(schema['properties'])) return extended;
  const properties = { ...asRecord(next['properties']) };
  for (const [name, property] of Object.entries(schema['properties']))
    properties[name] = withNewSchemaProperties(asRecord(property), asRecord(properties[name]));
  return { ...extended, properties };
};

const withNewCrdFields = (live: KubeObject, next: KubeObject): KubeObject => {
  const listVersions = (crd: KubeObject): readonly UnknownRecord[] => asRecordArray(asRecord(crd['spec'])['versions']);
  const versions = listVersions(live).map((version) =>
    withNewSchemaProperties(version, listVersions(next).find(({ name }) => name === version['name']) ?? {}),
  );
  return withSpecFields(live, { versions });
};

export const hasSamePodSelector = (a: KubeObject, b: KubeObject): boolean =>
  toCanonicalJson(asRecord(a['spec'])['podSelector'] ?? {}) ===
  toCanonicalJson(asRecord(b['spec'])['podSelector'] ?? {});

/** An ExternalSecret's store has the default kind `SecretStore`, which only the live object may spell out. */
const getSecretStore = ({ spec }: KubeObject): string => {
  const { kind = 'SecretStore', name } = asRecord(asRecord(spec)['secretStoreRef']);
  return `${kind}/${name}`;
};

/** Returns the live object with the entries that `next` adds. Objects of other kinds are returned as they are. */
export const withAdditions = (live: KubeObject, next: KubeObject): KubeObject => {
  if (live.kind === 'CustomResourceDefinition') return withNewCrdFields(live, next);
  // The rules of a NetworkPolicy that selects other pods are not meant for the present ones.
  if (!hasSamePodSelector(live, next)) return live;
  // The old store may lack the new keys, and one missing key stops the whole ExternalSecret from being synced.
  if (getSecretStore(live) !== getSecretStore(next)) return live;
  let extended = live;
  for (const field of listAdditiveFields(live)) {
    const entries = readEntries(live, field);
    const added = readEntries(next, field).filter(([name]) => !entries.some(([existing]) => existing === name));
    const isList = Array.isArray(readFieldValue(next, field));
    // An ExternalSecret's first template would replace all keys of its Secret.
    if (added.length === 0 || (!isList && entries.length === 0)) continue;
    // New entries go first, because a later entry of `dataFrom` overrides the keys of an earlier one.
    extended = withEntries(extended, field, [...added, ...entries], isList);
  }
  return extended;
};

/** Removes entries again. A CRD keeps its new fields, because objects may have stored data in them. */
export const withoutEntries = (live: KubeObject, ids: readonly string[]): KubeObject => {
  let reduced = live;
  for (const field of listAdditiveFields(live)) {
    const entries = readEntries(live, field);
    const kept = entries.filter(([name]) => !ids.includes(toEntryId(field, name)));
    if (kept.length < entries.length)
      reduced = withEntries(reduced, field, kept, Array.isArray(readFieldValue(live, field)));
  }
  return reduced;
};

/** This annotation identifies the entries that a rollout added, so that a job without the files can remove them. */
export const ADDED_ENTRIES_ANNOTATION = `${ANNOTATION_PREFIX}added-entries`;

export const readAddedEntryIds = (live: KubeObject): readonly string[] =>
  getObjectAnnotation(live, ADDED_ENTRIES_ANNOTATION)?.split(' ') ?? [];

/** Returns the object as it was before a rollout added entries to it. */
export const withoutAddedEntries = (live: KubeObject): KubeObject => {
  if (getObjectAnnotation(live, ADDED_ENTRIES_ANNOTATION) === undefined) return live;
  return withoutAnnotationKeys(withoutEntries(live, readAddedEntryIds(live)), [ADDED_ENTRIES_ANNOTATION]);
};

/** Returns the name of the Secret that a controller creates from a Certificate, ExternalSecret or SealedSecret. */
export const findGeneratedSecretName = ({ kind, metadata, spec }: KubeObject): string | null => {
  if (kind === 'Certificate') return asString(asRecord(spec)['secretName']);
  if (kind !== 'ExternalSecret' && kind !== 'SealedSecret') return null;
  return asString(asRecord(asRecord(spec)['target'])['name']) ?? metadata.name;
};

/**
 * Lists the keys that the Secret of an ExternalSecret or SealedSecret is certain to get. An ExternalSecret's template
 * replaces its other keys by default: https://external-secrets.io/latest/guides/templating/
 */
export const listGeneratedSecretKeys = ({ kind, spec }: KubeObject): readonly string[] => {
  const { encryptedData, data, target, template: sealedTemplate } = asRecord(spec);
  if (kind === 'SealedSecret') {
    const values = { ...asRecord(encryptedData), ...asRecord(asRecord(sealedTemplate)['data']) };
    return Object.keys(values).filter((key) => values[key] !== null);
  }
  const template = asRecord(asRecord(target)['template']);
  const templateKeys = Object.keys(asRecord(template['data']));
  const hasTemplate = 'data' in template || 'templateFrom' in template;
  if (hasTemplate && template['mergePolicy'] !== 'Merge') return templateKeys;
  return [...new Set([...templateKeys, ...asRecordArray(data).map(({ secretKey }) => String(secretKey))])];
};

/** True if an ExternalSecret also gets keys that its manifest does not name. */
export const hasUnlistedSecretKeys = ({ spec }: KubeObject): boolean => {
  const { dataFrom, target } = asRecord(spec);
  return dataFrom !== undefined || 'templateFrom' in asRecord(asRecord(target)['template']);
};
