import { z } from 'zod';
import { CAUSES } from '../model/signals.ts';
import { count, elapsed, instant, nullable, perArm, text } from './schema-values.ts';

const tally = z.object({ requests: count, failures: count });
export const verdictKind = z.enum(['pass', 'pending', 'held', 'failed', 'ignored']);
const verdict = z.object({
  kind: verdictKind,
  odds: nullable(z.number()),
  explanation: text,
  cause: z.enum(CAUSES).exactOptional(),
});

// Start after start: of as many steps as a plan may have.
const logs = z.array(z.number().finite()).max(10_000);
export const evidence = z.object({
  starts: z.array(z.object({ step: count, logs, subject: tally, reference: tally })).max(1000),
  ceiling: z.object({ subject: logs, reference: logs }),
  floor: logs,
  safe: logs,
  subject: tally,
  reference: tally,
});

const split = z.object({ failures: count, deviation: count, expected: z.number(), variance: z.number() });
const clumps = z.object({
  phi: z.number().min(1),
  views: z.array(z.object({ split, block: z.number(), open: z.tuple([]) })).max(10),
  failures: count,
  bursts: count,
});

const stream = z.object({
  bound: nullable(z.number().finite()),
  pending: perArm(nullable(tally)),
  total: perArm(tally),
  evidence,
  clumps: clumps.exactOptional(),
});

// Sums of parts of readings may be a rounding error below zero.
const counts = z.record(z.string().max(300), z.number().finite());
const step = z.number().int().min(0);
const responses = z.object({ step, msByPod: counts, canary: counts, stable: counts, due: count });
const traffic = z.object({
  until: instant,
  steps: z.array(z.object({ step, ms: elapsed, canary: count, stable: count })).max(100),
  silence: z.object({ ms: elapsed, due: count, answered: count }),
});

/** The form of a MetricState as it is saved. */
export const metricState = z.object({
  name: text,
  nextAt: instant,
  streams: z.array(stream).max(50),
  failuresByPod: z.record(z.string().max(253), count),
  doubts: z.tuple([]),
  subject: z.enum(['stable', 'canary']),
  wouldHave: nullable(z.object({ at: instant, step: z.number().int().min(-1), explanation: text })),
  step: perArm(tally),
  total: perArm(tally),
  share: perArm(count),
  shareScrapes: count,
  shareMs: perArm(elapsed).optional(),
  unshared: z.object({ stable: z.literal(0), canary: z.literal(0), scrapes: z.literal(0) }),
  quietScrapes: count,
  sampledAt: nullable(instant),
  toldUntil: z.object({ stable: instant, canary: instant }).exactOptional(),
  value: perArm(nullable(z.number())),
  measurements: count,
  failed: count,
  failedInAll: count,
  noDataSince: nullable(instant),
  noDataWhy: nullable(text),
  verdict,
  counts: perArm(counts).exactOptional(),
  routes: z.array(text).max(100).exactOptional(),
  scrapedUntil: instant.exactOptional(),
  isPartial: z.literal(true).exactOptional(),
  uncounted: perArm(z.object({ errors: count, counted: count, until: instant })).exactOptional(),
  responses: z.array(responses).max(100).optional(),
  traffic: traffic.optional(),
  degraded: z.object({ since: instant, at: instant, index: step, ratio: count }).optional(),
  latency: z.object({ recent: counts, at: instant, started: counts, warm: counts }).optional(),
  warmUp: z.object({ since: instant, pods: count, requests: count }).optional(),
  cursors: z.record(z.string(), z.tuple([instant, z.number()])),
  lives: z.record(z.string(), z.string()),
});
