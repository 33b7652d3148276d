import type { JobCheck } from '../../rollout/model/checks.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { fitName, shortHash } from './fencing-tokens.ts';
import {
  CONFIG_MAP,
  JOB,
  type KubeObject,
  type ListRef,
  listRef,
  type ObjectRef,
  objectRef,
  type Permission,
  POD,
  type Request,
} from './objects.ts';
import { stateName } from './state-name.ts';

export const CHECK_JOB_PERMISSION: Permission = {
  group: 'batch',
  resource: 'jobs',
  verbs: ['get', 'create', 'delete'],
  why: 'run the Jobs in `checks`',
};

/** A Job's name becomes a label value on its pods, so it is limited to 63 characters. */
const MAX_JOB_NAME_LENGTH = 63;
/**
 * The Job's deadline is this much later than the check's timeout, so that the rollout times out first. At the deadline
 * Kubernetes deletes the Job's pods, whose status shows why they were stuck.
 */
const DEADLINE_MARGIN_SECONDS = 60;
/**
 * Matches the labels that the API server generates for each Job. A manifest exported with `kubectl get -o yaml` still
 * has them.
 */
const GENERATED_JOB_LABEL = /^(?:batch\.kubernetes\.io\/)?(?:controller-uid|job-name)$/;

/**
 * The name of a check's Job is deterministic, so a run that takes over finds the same Job. The name does not start with
 * the Deployment's name, because metric queries select pods by that prefix.
 */
export const checkJobRef = ({ namespace, deployment, rolloutId }: Target, file: string, step: number): ObjectRef => {
  const name = `canary-check-${deployment.replaceAll('.', '-')}-${shortHash(`${rolloutId} ${file}`)}-${step + 1}`;
  return objectRef(JOB, namespace, fitName(name, MAX_JOB_NAME_LENGTH));
};

export const podsOfJob = ({ namespace, name }: ObjectRef): ListRef => listRef(POD, namespace, `job-name=${name}`);

/**
 * Replaces `{{name}}` placeholders inside string values only, so that a value cannot inject a field into the manifest.
 */
const fillPlaceholders = (manifest: Json, values: ReadonlyMap<string, string>): Fields =>
  JSON.parse(
    JSON.stringify(manifest),
    (_key, value: unknown) =>
      textOf(value)?.replace(/\{\{([a-z-]+)\}\}/g, (placeholder, name: string) => values.get(name) ?? placeholder) ??
      value,
  );

const readReusableMetadata = ({ metadata }: Fields): { readonly labels: Fields; readonly annotations: Fields } => {
  const { labels, annotations } = fieldsOf(metadata);
  const userLabels = Object.entries(fieldsOf(labels)).filter(([key]) => !GENERATED_JOB_LABEL.test(key));
  return { labels: Object.fromEntries(userLabels), annotations: fieldsOf(annotations) };
};

/**
 * Drops `ttlSecondsAfterFinished`, because Kubernetes could otherwise delete the Job before its result has been read.
 */
const buildJobSpec = (
  { ttlSecondsAfterFinished: _ttl, selector: _selector, manualSelector: _manual, ...spec }: Fields,
  maxDeadlineSeconds: number,
): Fields => {
  const template = fieldsOf(spec['template']);
  const userDeadline = spec['activeDeadlineSeconds'];
  return {
    // With the default `backoffLimit`, Kubernetes would retry a failed test six times.
    ...(spec['backoffLimitPerIndex'] === undefined && { backoffLimit: 0 }),
    ...spec,
    activeDeadlineSeconds:
      typeof userDeadline === 'number' ? Math.min(userDeadline, maxDeadlineSeconds) : maxDeadlineSeconds,
    template: {
      metadata: readReusableMetadata(template),
      spec: { restartPolicy: 'Never', ...fieldsOf(template['spec']) },
    },
  };
};

export interface JobOrder {
  readonly target: Target;
  readonly step: number;
  /** The values for the `{{name}}` placeholders in the Job manifest. */
  readonly values: Readonly<Record<string, string>>;
  /**
   * The UID of the state ConfigMap, which owns the Job so that the Job is deleted when the rollout ends. Null in a dry
   * run.
   */
  readonly stateUid: string | null;
}

export const checkJobCreation = (
  { file, manifest, withinMs }: JobCheck,
  { target, step, values, stateUid }: JobOrder,
): Request => {
  const ref = checkJobRef(target, file, step);
  const filledManifest = fillPlaceholders(manifest, new Map(Object.entries(values)));
  const { labels, annotations } = readReusableMetadata(filledManifest);
  const owner = {
    apiVersion: CONFIG_MAP.apiVersion,
    kind: CONFIG_MAP.kind,
    name: stateName(target.deployment),
    uid: stateUid,
  };
  const job = {
    apiVersion: JOB.apiVersion,
    kind: JOB.kind,
    metadata: {
      name: ref.name,
      namespace: ref.namespace,
      labels: { ...labels, 'app.kubernetes.io/managed-by': 'canary-rollout' },
      annotations: { ...annotations, ...target.annotations },
      ownerReferences: stateUid === null ? [] : [owner],
    },
    spec: buildJobSpec(fieldsOf(filledManifest['spec']), Math.ceil(withinMs / 1000) + DEADLINE_MARGIN_SECONDS),
  };
  return { verb: 'create', ref, contentType: 'application/json', body: JSON.parse(JSON.stringify(job)) };
};

/** Sets `propagationPolicy`, because deleting a Job orphans its pods by default. */
export const checkJobRemoval = (ref: ObjectRef, job: KubeObject): Request => ({
  verb: 'delete',
  ref,
  contentType: 'application/json',
  body: { preconditions: { uid: job.metadata.uid ?? '' }, propagationPolicy: 'Background' },
});
