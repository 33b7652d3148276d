import type { Target } from '../../rollout/model/plan.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { conditionOf } from './conditions.ts';
import type { KubeObject, ObjectRef, ResourceKind } from './objects.ts';
import { objectRef } from './objects.ts';

// Files of github.com/knative/serving are named as they are at 98e5ef9 (August 2026).

export const KNATIVE: ResourceKind = { apiVersion: 'serving.knative.dev/v1', kind: 'Service', plural: 'services' };
export const REVISION: ResourceKind = { apiVersion: 'serving.knative.dev/v1', kind: 'Revision', plural: 'revisions' };

export const knativeRef = ({ namespace, deployment }: Pick<Target, 'namespace' | 'deployment'>): ObjectRef =>
  objectRef(KNATIVE, namespace, deployment);

/** One entry of `spec.traffic`. */
export interface Entry {
  readonly fields: Fields;
  /** '': the entry follows the latest revision. */
  readonly revision: string;
  readonly percent: number;
  readonly tag: string;
}

/** What an absent list means (pkg/apis/serving/v1/route_defaults.go). */
const ALL_TO_LATEST = [{ latestRevision: true, percent: 100 }];

/** null: it is no list of entries, or has percents that are none. */
export const entriesOf = (list: unknown): readonly Entry[] | null => {
  const given = list === undefined || list === null ? ALL_TO_LATEST : list;
  if (!Array.isArray(given) || given.length === 0 || !given.every(isFields)) return null;
  const entries = given.map((fields: Fields) => ({
    fields,
    revision: textOf(fields['revisionName']) ?? '',
    percent: fields['percent'] === undefined ? 0 : countOf(fields['percent']),
    tag: textOf(fields['tag']) ?? '',
  }));
  return entries.every((entry): entry is Entry => entry.percent !== null && entry.percent <= 100) ? entries : null;
};

export const trafficOf = (object: KubeObject): readonly Entry[] | null =>
  entriesOf(fieldsOf(object['spec'])['traffic']);

/** As the API server completes it: `latestRevision` goes with the absence of a name. */
export const pinned = ({ fields }: Entry, revisionName: string, percent: number): Json =>
  JSON.parse(JSON.stringify({ ...fields, latestRevision: false, revisionName, percent }));

export const templateOf = (object: KubeObject): Fields => fieldsOf(fieldsOf(object['spec'])['template']);

/** Some API servers write `creationTimestamp: null` into a template. */
const fingerprint = (template: unknown): string => {
  const { creationTimestamp: _none, ...metadata } = fieldsOf(fieldsOf(template)['metadata']);
  return canonical({ ...fieldsOf(template), metadata });
};

export const isSameTemplate = (one: unknown, other: unknown): boolean => fingerprint(one) === fingerprint(other);

/** The condition of a Service or Revision, of its generation as it is now. null: its controller has still to look at it. */
export const conditionNow = (object: KubeObject, type: string): Fields | null => {
  const observed = countOf(fieldsOf(object['status'])['observedGeneration']) ?? 0;
  return observed < (object.metadata.generation ?? 0) ? null : conditionOf(object['status'], type);
};

/** The newest revision that can serve, to which `latestRevision: true` leads; '' where none is known. */
export const latestReady = (object: KubeObject): string =>
  textOf(fieldsOf(object['status'])['latestReadyRevisionName']) ?? '';
export const latestCreated = (object: KubeObject): string =>
  textOf(fieldsOf(object['status'])['latestCreatedRevisionName']) ?? '';

/** Which entries are stable's and the canary's; -1: there is none. */
export interface Places {
  readonly stable: number;
  readonly canary: number;
}

type Sides = Pick<Target, 'canaryDeployment' | 'succeeds'>;

/**
 * Users may have further entries for the same revisions, told apart by their tags: stable's is the one that had the traffic at
 * the start, whose tag is `tag`. Where nobody has pinned it yet, or somebody has put that back, it follows the latest.
 */
export const placesIn = (entries: readonly Entry[], { succeeds, canaryDeployment }: Sides, tag: string): Places => {
  const own = entries
    .map((entry, index) => ({ ...entry, index }))
    .filter(({ revision }) => revision === succeeds?.stable);
  const latest = entries.findIndex(({ revision, percent }) => revision === '' && percent > 0);
  const serving = own.find((one) => one.tag === tag) ?? own.find(({ percent }) => percent > 0);
  const stable = serving?.index ?? (latest >= 0 ? latest : (own[0]?.index ?? -1));
  // Where stable was named, the canary has its entry at the end, with its tag.
  const ofCanary = stable < 0 ? tag : '';
  return {
    stable,
    canary: entries.findIndex((entry) => entry.revision === canaryDeployment && entry.tag === ofCanary),
  };
};
