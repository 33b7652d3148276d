// The saved state of the sequential test. src/analysis updates it.
import { z } from 'zod';
import { count, type Infer, widened } from './schema.ts';
import { type Tally, tally } from './tally.ts';

// Start after start: of as many steps as a plan may have.
const logs = z.array(z.number().finite()).max(10_000);

const start = z.object({
  step: count,
  /** Logarithms of likelihood ratios, one for each of RATIOS. */
  logs,
  /** Everything that went into it since that step began. */
  subject: tally,
  reference: tally,
});
/** Evidence that is counted from a step on. */
export type Start = Infer<typeof start>;

export const evidenceSchema = z.object({
  starts: z.array(start).max(1000),
  /** The same against "the failure ratio is at most the ceiling", of each arm, start after start; [] without a ceiling. */
  ceiling: z.object({ subject: logs, reference: logs }),
  /** Against "the failure ratio is at most the floor", start after start; [] without a floor. */
  floor: logs,
  /** Logarithms of evidence against "the subject is at least so many times worse", one for each of MULTIPLES. */
  safe: logs,
  /** Everything that went into it. */
  subject: tally,
  reference: tally,
});
/**
 * Evidence that one arm, the subject, fails more than the other, the reference, allows: a mixture of likelihood ratios on
 * how failures split between the arms, given the requests that each had. Valid at every poll, under any weights and
 * whatever shared trouble comes and goes. Method and numbers: docs/judgement.md.
 */
export type Evidence = Infer<typeof evidenceSchema>;

const split = z.object({ failures: count, deviation: count, expected: z.number(), variance: z.number() });
/** The sums that an estimate of overdispersion is made of. */
export type Split = Infer<typeof split>;

const view = z.object({
  /** Of the blocks of time that are over. */
  split,
  /** The block that is not, and its cells. It is closed before a save. */
  block: z.number(),
  open: widened<readonly (readonly [key: string, tally: Tally])[]>(z.tuple([])),
});
export type View = Infer<typeof view>;

export const overdispersionSchema = z.object({
  /** What the evidence is divided by now. */
  phi: z.number().min(1),
  /** Of the reference, one for each of VIEWS. */
  views: z.array(view).max(10),
  /** Of the subject: its failures, and in how many readings of a pod they came. */
  failures: count,
  bursts: count,
});
/** How bursty failures are, learnt during the steps where stable's history is too short. Method and numbers: bench/judgement.md. */
export type Overdispersion = Infer<typeof overdispersionSchema>;
