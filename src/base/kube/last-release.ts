// The annotation on the stable Deployment that records which workflow run last released it. It remains after the
// rollout's state has been deleted.

import { pickRunAttempt, type RunAttempt } from '../model/run-order.ts';
import { type ServiceProfile, serviceProfileSchema } from '../model/service-profile.ts';
import {
  asArray,
  asCount,
  asRecord,
  asString,
  parseJsonObject,
  toCanonicalJson,
  type UnknownRecord,
} from '../util/shape.ts';
import { ANNOTATION_PREFIX, computeShortHash } from './fencing-tokens.ts';
import type { KubeObject } from './objects.ts';
import { withoutRestartMarkers } from './restarts.ts';
import { getWorkloadPodTemplate } from './workloads.ts';

export const LAST_RELEASE_ANNOTATION = `${ANNOTATION_PREFIX}last-release`;
/** This annotation on stable describes the last release that was made with `helm`, `apply` or `followers`. */
export const RELEASE_RECORD_ANNOTATION = `${ANNOTATION_PREFIX}application`;

export interface LastRelease extends RunAttempt {
  readonly isRollback?: true;
  /** The hash of the pod template that a rollback without a canary has written, until its pods serve. */
  readonly openRollback?: string;
  /** The id of a rollback's run, if its runner does not number its runs. */
  readonly rollbackRunId?: string;
  /**
   * The run of the last release, for ordering runs. Set if the other fields describe an earlier canary or a rollback.
   */
  readonly releasedBy?: RunAttempt;
  /** When a release of only the pod template was promoted on top of a Helm chart or a whole release. */
  readonly templateOnlyAt?: number;
  /** The ReplicaSets of a later promotion that was undone. `command: rollback` never returns to these ReplicaSets. */
  readonly abandoned?: readonly string[];
  /** The service's warm-up and routed share, from the latest release that measured them. */
  readonly profile?: ServiceProfile;
}

const parseRunAttempt = ({ order, attempt, step }: UnknownRecord): RunAttempt => {
  const { workflow, number, trigger } = asRecord(order);
  if (typeof workflow !== 'string' || typeof trigger !== 'string' || !Number.isSafeInteger(number)) return {};
  return {
    order: { workflow, number: Number(number), trigger },
    attempt: asCount(attempt) ?? 1,
    step: asString(step) ?? '',
  };
};

export const hashRollbackTemplate = (template: UnknownRecord): string => {
  const { metadata, spec } = asRecord(withoutRestartMarkers(template));
  const { labels = {}, annotations = {} } = asRecord(metadata);
  return computeShortHash(toCanonicalJson([labels, annotations, spec]));
};

/** Anyone with write access can change the last-release annotation, so an invalid value is treated as absent. */
export const parseLastReleaseAnnotation = (object: KubeObject | null): LastRelease => {
  const fields = parseJsonObject(object?.metadata.annotations?.[LAST_RELEASE_ANNOTATION] ?? '');
  const abandoned = asArray(fields['abandoned']).filter((name) => typeof name === 'string');
  const profile = serviceProfileSchema.safeParse(fields['profile']);
  const templateOnlyAt = asCount(fields['templateOnlyAt']);
  const openRollback = asString(fields['openRollback']);
  const isRollbackOpen = openRollback !== null && openRollback === hashRollbackTemplate(getWorkloadPodTemplate(object));
  const releasedBy = parseRunAttempt(asRecord(fields['releasedBy']));
  return {
    ...parseRunAttempt(fields),
    ...(releasedBy.order !== undefined && { releasedBy }),
    ...(templateOnlyAt !== null && { templateOnlyAt }),
    ...(profile.success && { profile: profile.data }),
    ...(fields['isRollback'] === true && { isRollback: true }),
    ...(isRollbackOpen && { openRollback }),
    ...(typeof fields['rollbackRunId'] === 'string' && { rollbackRunId: fields['rollbackRunId'] }),
    ...(abandoned.length > 0 && { abandoned }),
  };
};

/**
 * Returns the fields that a rollback writes. The last release stays on record, so that a late push is still rejected.
 */
export const buildLastRollbackFields = (previous: LastRelease, run: RunAttempt): LastRelease => {
  const releasedBy = previous.releasedBy ?? pickRunAttempt(previous.isRollback ? {} : previous);
  return {
    ...pickRunAttempt(run),
    isRollback: true,
    ...(run.order === undefined && run.id && { rollbackRunId: run.id }),
    ...(releasedBy.order !== undefined && { releasedBy }),
  };
};

export const belongsToWholeRelease = ({ metadata: { annotations = {} } }: KubeObject): boolean =>
  RELEASE_RECORD_ANNOTATION in annotations || 'meta.helm.sh/release-name' in annotations;
