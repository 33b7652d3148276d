import { z } from 'zod';
import { NEVER } from '../machine/record.ts';
import { ROLLOUT_COMMANDS } from '../model/command.ts';
import { CAUSES } from '../model/signals.ts';
import { STAGE_NAMES } from '../model/stage-name.ts';
import { evidence, metricState, verdictKind } from './metric-schema.ts';
import { planSchema } from './plan-schema.ts';
import {
  basisPoints,
  code,
  count,
  duration,
  elapsed,
  image,
  instant,
  nullable,
  perArm,
  rung,
  text,
  traffic,
  workflowFile,
} from './schema-values.ts';

const reason = z.object({ code, text, metric: nullable(text), cause: z.enum(CAUSES).exactOptional() });

const stage = z.object({
  name: z.enum(STAGE_NAMES),
  since: instant,
  write: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('none') }),
    z.object({ kind: z.literal('done'), at: instant }),
  ]),
  isSeen: z.boolean().default(false),
  attempts: count,
  trouble: nullable(text),
  troubleCode: nullable(code),
  // Of a write that was refused for good there is none.
  retryAt: z.union([instant, z.literal(NEVER)]),
  verifiedAt: nullable(instant),
  heldMs: elapsed,
  countedUntil: instant,
});

const stepMetric = z.object({
  name: text,
  verdict: verdictKind,
  canary: nullable(z.number()),
  stable: nullable(z.number()),
  unit: nullable(text),
  requests: nullable(perArm(count)),
  failures: nullable(perArm(count)),
  odds: nullable(z.number()),
  explanation: text,
});

const stepRecord = z.object({
  weight: basisPoints,
  intervalMs: duration,
  startedAt: instant,
  verifiedAt: nullable(instant),
  endedAt: nullable(instant),
  heldMs: elapsed,
  verification: nullable(rung),
  observedShare: nullable(z.number()),
  verdict: z.enum(['running', 'passed', 'failed', 'aborted', 'skipped']),
  metrics: z.array(stepMetric).max(1000),
});

const wait = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('evidence'), metric: text, why: text }),
  z.object({ kind: z.literal('no-data'), metric: text, since: instant, why: text }),
  z.object({ kind: z.literal('paused'), by: text, since: instant }),
  z.object({ kind: z.literal('approval'), since: instant }),
]);

const digests = {
  imageIds: z.array(text).max(1000),
  platforms: z
    .array(z.object({ id: text, platform: text }))
    .max(1000)
    .optional(),
};

const armStatus = z.object({
  uid: text,
  replicas: count,
  ready: count,
  endpoints: nullable(count),
  rolledOut: z.boolean(),
  template: text,
  version: text.exactOptional(),
  isReleased: z.literal(true).exactOptional(),
  images: z.array(image).max(100),
  ...digests,
  aliases: z.array(z.array(text)).max(1000).exactOptional(),
  problem: nullable(text),
  lives: nullable(z.record(z.string().max(253), text)),
});

const observation = z.object({
  at: instant,
  asked: traffic,
  traffic: nullable(traffic),
  trafficProblem: nullable(text),
  changedBy: nullable(text),
  asWanted: z.boolean(),
  verification: nullable(
    z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('reached'), rung: z.enum(['V0', 'V1', 'V2']) }),
      z.object({ kind: z.literal('pending'), waitingFor: text, taken: z.boolean().optional() }),
      z.object({ kind: z.literal('refused'), code, reason: text }),
    ]),
  ),
  progress: nullable(
    z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('done') }),
      z.object({ kind: z.literal('pending'), waitingFor: text }),
      z.object({ kind: z.literal('failed'), code, reason: text }),
    ]),
  ),
  restored: z.boolean(),
  stable: nullable(armStatus),
  canary: nullable(armStatus),
});

const trafficState = z.object({
  wanted: traffic,
  verified: nullable(traffic),
  rung: nullable(rung),
  firstAt: nullable(instant),
  wayBackSentAt: nullable(instant),
  wayBackDoneAt: nullable(instant),
  wayBackRefusals: count,
});

const askedWorkflow = z.object({
  file: workflowFile,
  step: z.number().int().min(-1),
  askedAt: instant,
  endedAt: nullable(instant),
  state: z.enum(['asked', 'started', 'unheard', 'passed', 'failed', 'unasked', 'dropped']),
  run: nullable(z.object({ id: z.number().int().positive(), url: text })),
  why: nullable(text),
  nextAt: instant,
  rateLimitedMs: z.number().min(0).exactOptional(),
});

const watched = z.object({
  name: text,
  restarts: z.array(count).max(1000),
  isReady: z.boolean(),
  changed: text,
  restarted: count,
  isDown: z.boolean(),
});
const troubles = z.object({ pods: z.array(watched).max(1000), restarts: count, unready: count, end: text });

/** The form of a Rollout as it is saved: no open effects. The compiler compares it with the type where it is read. */
export const rolloutSchema = z.object({
  schemaVersion: z.literal(1),
  plan: planSchema,
  phase: z.enum(['preparing', 'progressing', 'promoting', 'rolling-back', 'promoted', 'rolled-back', 'halted', 'left']),
  stage,
  step: z.number().int().min(-1),
  traffic: trafficState,
  metrics: z.array(metricState).max(1000),
  steps: z.array(stepRecord).max(1000),
  waits: z.array(wait).max(1000),
  suspectedMs: elapsed,
  suspectedUntil: instant,
  reason: nullable(reason),
  observation: nullable(observation),
  lookedAt: instant,
  committedAt: nullable(instant),
  startedAt: instant,
  finishedAt: nullable(instant),
  warnings: z.array(text).max(1000),
  findings: z
    .array(z.object({ rule: text, where: text, message: text }))
    .max(1000)
    .exactOptional(),
  paused: nullable(z.object({ by: text, since: instant })),
  approval: nullable(z.object({ step: count, since: instant, by: nullable(text) })),
  skipsSteps: z.boolean(),
  asked: z
    .array(
      z.object({
        name: z.enum(ROLLOUT_COMMANDS),
        rolloutId: nullable(text),
        by: nullable(text),
        id: nullable(text),
        raw: text,
        at: instant,
        refused: nullable(text),
        acknowledged: z.boolean(),
      }),
    )
    .max(1000),
  untilReached: z.boolean(),
  reopensAs: nullable(z.enum(['preparing', 'progressing', 'promoting', 'rolling-back'])),
  haltedBy: reason.exactOptional(),
  analysed: z.object(digests).exactOptional(),
  resizeAt: instant.exactOptional(),
  undoes: z.boolean(),
  checks: z.boolean(),
  unwatched: z.array(z.object({ from: instant, to: instant })).max(1000),
  outside: nullable(z.object({ requests: z.number().min(0), ms: elapsed })),
  leftMs: elapsed,
  smoked: z.object({ at: instant, why: nullable(text) }).exactOptional(),
  workflows: z.array(askedWorkflow).max(1000).exactOptional(),
  memos: z.record(text, text).exactOptional(),
  pods: z.object({ at: instant, isDue: z.boolean(), stable: troubles, canary: troubles, evidence }).exactOptional(),
  open: z.tuple([]),
  nextEffect: count,
  revision: count,
  savedRevision: count,
  savedAt: instant,
});
