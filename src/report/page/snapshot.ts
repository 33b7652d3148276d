import { z } from 'zod';
import { RELEASE_STATUSES_WORST_FIRST } from '../clusters.ts';

const textSchema = z.string();
/** A timestamp must lie within the range that a JavaScript `Date` can represent. */
const timestampSchema = z.number().min(0).max(8e15);
const deploymentFields = { namespace: textSchema, deployment: textSchema };
const rolloutFields = {
  ...deploymentFields,
  standing: z.enum(RELEASE_STATUSES_WORST_FIRST),
  text: textSchema,
  runUrl: textSchema.nullable(),
};

const OPEN_ROLLOUT_SCHEMA = z.object({
  ...rolloutFields,
  /** The version change, such as `1.4.1 → 1.4.2`. Empty if it is unknown. */
  versions: textSchema,
  /** The share of users on the new version, in percent. Null if it is unknown. */
  percent: z.number().nullable(),
  step: textSchema,
  savedAt: timestampSchema.nullable(),
});

const PAST_ROLLOUT_SCHEMA = z.object({
  ...rolloutFields,
  cluster: textSchema,
  at: timestampSchema,
  commit: textSchema,
  title: textSchema,
});

const HISTORY_SCHEMA = z.object({
  /**
   * Identifies the workflow run and the repositories for which the past rollouts were read. Later steps of that run can
   * then reuse them instead of querying GitHub again.
   */
  key: textSchema,
  rollouts: z.array(PAST_ROLLOUT_SCHEMA),
  /** A description of how far back the list of past rollouts goes. Null if that list is disabled. */
  reach: textSchema.nullable(),
  problems: z.array(textSchema),
});

/**
 * The cluster state that one workflow step read. It is published next to the status page, so it contains nothing that
 * the page would not show.
 */
export const SNAPSHOT_SCHEMA = z.object({
  schemaVersion: z.literal(1),
  cluster: textSchema,
  /** The namespaces that were read, such as `shop` or `all namespaces`. */
  scope: textSchema,
  at: timestampSchema,
  /** The open rollouts. Null if the cluster could not be read. */
  open: z.array(OPEN_ROLLOUT_SCHEMA).nullable(),
  /** The stable version of each Deployment. `version` is null if it could not be read. */
  stable: z.array(z.object({ ...deploymentFields, version: textSchema.nullable() })),
  problems: z.array(textSchema),
  history: HISTORY_SCHEMA,
});

export type OpenRolloutSummary = Readonly<z.infer<typeof OPEN_ROLLOUT_SCHEMA>>;
export type PastRolloutSummary = Readonly<z.infer<typeof PAST_ROLLOUT_SCHEMA>>;
export type StatusPageHistory = Readonly<z.infer<typeof HISTORY_SCHEMA>>;
export type StatusPageSnapshot = Readonly<z.infer<typeof SNAPSHOT_SCHEMA>>;

/**
 * Parses the cluster state that is published next to the status page. Returns null if the JSON is invalid, or has a
 * later schema version.
 */
export const parseSnapshot = (json: string): StatusPageSnapshot | null => {
  try {
    return SNAPSHOT_SCHEMA.parse(JSON.parse(json));
  } catch {
    return null;
  }
};
