// The settings, readings and saved state of the analysis of logs. None of them holds log text, which may contain secrets.
import { z } from 'zod';
import type { Ms, VersionRole } from '../util/units.ts';
import { evidenceSchema } from './evidence.ts';
import { buildPerVersionSchema, countSchema, flagSchema, type Infer, instantSchema, textSchema } from './schema.ts';

export const LOGS_PRESET = 'logs';
/** The name under which `preset: logs` appears in reports and in the `result` output. */
export const LOGS_METRIC_NAME = 'log errors';

export const logsSpecSchema = z.object({
  /** True if the logs are analysed and reported, but never hold or fail the rollout. */
  dryRun: z.boolean(),
  /**
   * With `wait`, unreadable logs fail the rollout after `no-data-timeout`. With `ignore`, the step ends without them.
   */
  onNoData: z.enum(['wait', 'ignore']),
  /** True if no input asked for the comparison. It can then stop a canary, and never shows that one was analysed. */
  isAdded: flagSchema,
});
export type LogsSpec = Infer<typeof logsSpecSchema>;

export const hasLogsPreset = ({ logs }: { readonly logs?: LogsSpec }): boolean => logs !== undefined && !logs.isAdded;

const logCountsSchema = z.object({
  /** The number of error events. It is extrapolated for a log that was too long to be read in full. */
  errors: countSchema,
  /** The number of lines that belong to no error event. */
  otherLines: countSchema,
  /** The time that the counts cover, summed over the pods. */
  coveredPodMs: countSchema,
});
export type LogCounts = Infer<typeof logCountsSchema>;

/** The timestamp of the newest line of each log in the last read, by `POD/CONTAINER`. It is 0 for a silent log. */
const logCursorsSchema = z.record(z.string().max(320), instantSchema);
export type LogCursors = Infer<typeof logCursorsSchema>;

export const logsStateSchema = z.object({
  /** When the last read began, whether or not it succeeded. The next read covers the time since then. */
  readAt: instantSchema,
  /** The number of reads so far. It selects the pods to read, so that all of them get a turn. */
  readCount: countSchema,
  cursors: logCursorsSchema,
  /** The index of the rollout step that `step` counts. */
  stepIndex: z.number().int().min(-1),
  step: buildPerVersionSchema(logCountsSchema),
  totalCounts: buildPerVersionSchema(logCountsSchema),
  evidence: evidenceSchema,
  /** When the last read began that raised the evidence score, or 0 if none did. */
  evidenceRoseAt: instantSchema,
  /** Since when and why the logs cannot be read. Null if the last read succeeded. */
  readFailure: z.object({ since: instantSchema, why: textSchema }).nullable(),
  /** When and why a dry run would first have rolled the release back, or null if it would not have. */
  dryRunFailure: z.object({ at: instantSchema, step: z.number().int().min(-1), explanation: textSchema }).nullable(),
});
export type LogsState = Infer<typeof logsStateSchema>;

const unsharedLogErrorsSchema = z.object({ canary: countSchema, stable: countSchema });
/** For each version, the number of logged errors of the kinds that the other version hardly logs. */
export type UnsharedLogErrors = Infer<typeof unsharedLogErrorsSchema>;

/** `counts` is null if the logs could not be read. */
export const newLogErrorsSchema = z.object({ readAt: instantSchema, counts: unsharedLogErrorsSchema.nullable() });

/** The counts of one pod in one read. */
export interface PodLogCounts {
  /** The number of error events, extrapolated to the whole period of the read. */
  readonly errors: number;
  readonly otherLines: number;
  /** The fraction of the period that was read. It is below 1 for a cut log, and may exceed 1 in a first read. */
  readonly coverage: number;
}

export interface VersionLogCounts {
  /** The number of ready pods, which may be more than were read. */
  readonly readyPods: number;
  readonly pods: readonly PodLogCounts[];
}

/** The result of reading both versions' logs for the period from `from` to `to`. */
export type LogsReading = { readonly from: Ms; readonly to: Ms } & (
  | {
      readonly kind: 'counted';
      readonly countsByVersion: Readonly<Record<VersionRole, VersionLogCounts>>;
      readonly cursors: LogCursors;
    }
  | { readonly kind: 'unreadable'; readonly why: string }
);
