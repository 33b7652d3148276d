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

/** A Job's name is a label of its pods. */
const NAME_LIMIT = 63;
/** The rollout gives up first: at its deadline the Job's pods go, and with them what they waited for. */
const RESERVE_SECONDS = 60;
/** What the API server gives one Job for itself, and `kubectl get -o yaml` keeps. */
const GENERATED = /^(?:batch\.kubernetes\.io\/)?(?:controller-uid|job-name)$/;

/**
 * The same test has the same name, whichever run asks for it. It does not begin with the Deployment's, by which queries
 * select its pods.
 */
export const checkJobRef = ({ namespace, deployment, rolloutId }: Target, file: string, step: number): ObjectRef => {
  const name = `canary-check-${deployment.replaceAll('.', '-')}-${shortHash(`${rolloutId} ${file}`)}-${step + 1}`;
  return objectRef(JOB, namespace, fitName(name, NAME_LIMIT));
};

export const podsOfJob = ({ namespace, name }: ObjectRef): ListRef => listRef(POD, namespace, `job-name=${name}`);

/** Within texts only: no value can add a field. */
const filled = (manifest: Json, values: ReadonlyMap<string, string>): Fields =>
  JSON.parse(
    JSON.stringify(manifest),
    (_key, value: unknown) =>
      textOf(value)?.replace(/\{\{([a-z-]+)\}\}/g, (all, name: string) => values.get(name) ?? all) ?? value,
  );

const metadataOf = ({ metadata }: Fields): { readonly labels: Fields; readonly annotations: Fields } => {
  const { labels, annotations } = fieldsOf(metadata);
  const own = Object.entries(fieldsOf(labels)).filter(([key]) => !GENERATED.test(key));
  return { labels: Object.fromEntries(own), annotations: fieldsOf(annotations) };
};

/** A time to live could take the Job away before anybody has read its end. */
const specOf = (
  { ttlSecondsAfterFinished: _ttl, selector: _selector, manualSelector: _manual, ...spec }: Fields,
  seconds: number,
): Fields => {
  const template = fieldsOf(spec['template']);
  const own = spec['activeDeadlineSeconds'];
  return {
    // Kubernetes would try a failed test six more times.
    ...(spec['backoffLimitPerIndex'] === undefined && { backoffLimit: 0 }),
    ...spec,
    activeDeadlineSeconds: typeof own === 'number' ? Math.min(own, seconds) : seconds,
    template: { metadata: metadataOf(template), spec: { restartPolicy: 'Never', ...fieldsOf(template['spec']) } },
  };
};

export interface JobOrder {
  readonly target: Target;
  readonly step: number;
  /** Of its placeholders. */
  readonly values: Readonly<Record<string, string>>;
  /** The UID of the state ConfigMap, which owns the Job, so that ending the rollout deletes it. null in a dry run. */
  readonly stateUid: string | null;
}

export const checkJobCreation = (
  { file, manifest, withinMs }: JobCheck,
  { target, step, values, stateUid }: JobOrder,
): Request => {
  const ref = checkJobRef(target, file, step);
  const given = filled(manifest, new Map(Object.entries(values)));
  const { labels, annotations } = metadataOf(given);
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
    spec: specOf(fieldsOf(given['spec']), Math.ceil(withinMs / 1000) + RESERVE_SECONDS),
  };
  return { verb: 'create', ref, contentType: 'application/json', body: JSON.parse(JSON.stringify(job)) };
};

/** A Job's pods are orphaned unless it is said otherwise. */
export const checkJobRemoval = (ref: ObjectRef, job: KubeObject): Request => ({
  verb: 'delete',
  ref,
  contentType: 'application/json',
  body: { preconditions: { uid: job.metadata.uid ?? '' }, propagationPolicy: 'Background' },
});
