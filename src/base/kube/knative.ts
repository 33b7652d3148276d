import type { Target } from '../model/target.ts';
import { asCount, asRecord, asString, isRecord, toCanonicalJson, type UnknownRecord } from '../util/shape.ts';
import type { Json } from '../util/units.ts';
import { findStatusCondition } from './conditions.ts';
import type { KubeObject } from './objects.ts';
import { createObjectRef, type ObjectRef, type ResourceKind } from './refs.ts';

// The Knative source files cited here are from github.com/knative/serving at 98e5ef9 (August 2026).

export const KNATIVE_SERVICE_KIND: ResourceKind = {
  apiVersion: 'serving.knative.dev/v1',
  kind: 'Service',
  plural: 'services',
};
export const KNATIVE_REVISION_KIND: ResourceKind = {
  apiVersion: 'serving.knative.dev/v1',
  kind: 'Revision',
  plural: 'revisions',
};

export const buildKnativeServiceRef = ({
  namespace,
  deployment,
}: Pick<Target, 'namespace' | 'deployment'>): ObjectRef => createObjectRef(KNATIVE_SERVICE_KIND, namespace, deployment);

/** An entry in the `spec.traffic` list of a Knative Service. */
export interface KnativeTrafficEntry {
  readonly rawEntry: UnknownRecord;
  /** The revision's name, or an empty string if the entry follows the latest revision. */
  readonly revision: string;
  readonly percent: number;
  readonly tag: string;
}

/** Without `spec.traffic`, Knative sends all traffic to the latest revision (pkg/apis/serving/v1/route_defaults.go). */
const DEFAULT_TRAFFIC = [{ latestRevision: true, percent: 100 }];

/**
 * Parses a Knative Service's traffic list. A missing list means 100% to the latest revision. Returns null if the list
 * is empty or malformed, or if a `percent` is not an integer from 0 to 100.
 */
export const parseTrafficEntries = (list: unknown): readonly KnativeTrafficEntry[] | null => {
  const rawEntries = list === undefined || list === null ? DEFAULT_TRAFFIC : list;
  if (!Array.isArray(rawEntries) || rawEntries.length === 0 || !rawEntries.every(isRecord)) return null;
  const entries = rawEntries.map((fields: UnknownRecord) => ({
    rawEntry: fields,
    revision: asString(fields['revisionName']) ?? '',
    percent: fields['percent'] === undefined ? 0 : asCount(fields['percent']),
    tag: asString(fields['tag']) ?? '',
  }));
  return entries.every((entry): entry is KnativeTrafficEntry => entry.percent !== null && entry.percent <= 100)
    ? entries
    : null;
};

export const readKnativeTraffic = (object: KubeObject): readonly KnativeTrafficEntry[] | null =>
  parseTrafficEntries(asRecord(object['spec'])['traffic']);

/**
 * Returns a Knative traffic entry that sends `percent` of the traffic to the named revision. `latestRevision: false` is
 * set explicitly, because the API server adds it to any stored entry that names a revision.
 */
export const pinTrafficEntryToRevision = (
  { rawEntry }: KnativeTrafficEntry,
  revisionName: string,
  percent: number,
): Json => JSON.parse(JSON.stringify({ ...rawEntry, latestRevision: false, revisionName, percent }));

export const getKnativeTemplate = (object: KubeObject): UnknownRecord => asRecord(asRecord(object['spec'])['template']);

/**
 * Serialises a Knative Service's template for comparison. `creationTimestamp` is left out, because some API servers add
 * it with the value null.
 */
const serializeKnativeTemplate = (template: unknown): string => {
  const { creationTimestamp: _none, ...metadata } = asRecord(asRecord(template)['metadata']);
  return toCanonicalJson({ ...asRecord(template), metadata });
};

export const isSameKnativeTemplate = (a: unknown, b: unknown): boolean =>
  serializeKnativeTemplate(a) === serializeKnativeTemplate(b);

/**
 * Finds a condition of a Knative Service or Revision. Returns null if it is missing, or if the controller has not
 * observed the current generation yet.
 */
export const findConditionOfCurrentGeneration = (object: KubeObject, type: string): UnknownRecord | null => {
  const observedGeneration = asCount(asRecord(object['status'])['observedGeneration']) ?? 0;
  return observedGeneration < (object.metadata.generation ?? 0) ? null : findStatusCondition(object['status'], type);
};

/**
 * Returns the newest ready revision, to which `latestRevision: true` routes. Returns an empty string if there is none.
 */
export const getLatestReadyRevision = (object: KubeObject): string =>
  asString(asRecord(object['status'])['latestReadyRevisionName']) ?? '';
export const getLatestCreatedRevision = (object: KubeObject): string =>
  asString(asRecord(object['status'])['latestCreatedRevisionName']) ?? '';

/** The indexes of stable's and the canary's entries in `spec.traffic`. An index is -1 if the entry is missing. */
export interface TrafficEntryIndexes {
  readonly stable: number;
  readonly canary: number;
}

type RevisionNames = Pick<Target, 'canaryDeployment' | 'revisions'>;

/**
 * Finds stable's and the canary's entries in a Knative Service's `spec.traffic`. A revision can have several entries,
 * so `tag` identifies the one that had the traffic when the rollout started. If stable's entry is not pinned to a
 * revision, the entry that follows the latest revision counts as stable's.
 */
export const findTrafficEntryIndexes = (
  entries: readonly KnativeTrafficEntry[],
  { revisions, canaryDeployment }: RevisionNames,
  tag: string,
): TrafficEntryIndexes => {
  const stableEntries = entries
    .map((entry, index) => ({ ...entry, index }))
    .filter(({ revision }) => revision === revisions?.stable);
  const latestIndex = entries.findIndex(({ revision, percent }) => revision === '' && percent > 0);
  const servingEntry =
    stableEntries.find((entry) => entry.tag === tag) ?? stableEntries.find(({ percent }) => percent > 0);
  const stable = servingEntry?.index ?? (latestIndex >= 0 ? latestIndex : (stableEntries[0]?.index ?? -1));
  // At the end of a rollout stable's entry is gone, and the canary's entry has taken over its tag.
  const canaryTag = stable < 0 ? tag : '';
  return {
    stable,
    canary: entries.findIndex((entry) => entry.revision === canaryDeployment && entry.tag === canaryTag),
  };
};
