import type { JournalEntry } from '../../base/model/journal.ts';
import type { RunOutcome } from '../../base/model/outcome.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import type { PodNote, Reporter } from '../../base/ports/reporter.ts';
import type { Ms } from '../../base/util/units.ts';

/**
 * The time limit for a reporter's final report. Progress reports have none, because the rollout does not wait for them.
 */
const FINAL_REPORT_TIMEOUT_MS = 20_000;

export interface ReporterGroup {
  /**
   * Queues a progress report for every reporter. If a reporter is busy, only the newest snapshot of each rollout is
   * kept.
   */
  report(rollout: Rollout, journal: readonly JournalEntry[]): void;
  conclude(outcome: RunOutcome, journal: readonly JournalEntry[], pods: readonly PodNote[]): Promise<void>;
}

/**
 * Combines several reporters, so that none of them can block or fail a rollout. A reporter's first error becomes a
 * warning.
 */
export const createReporterGroup = (
  reporters: readonly Reporter[],
  warn: (text: string) => void,
  concludeMs: Ms = FINAL_REPORT_TIMEOUT_MS,
): ReporterGroup => {
  const runningReports = new Map<string, Promise<void>>();
  const queuedReports = new Map(
    reporters.map(({ name }) => [name, new Map<string, readonly [Rollout, readonly JournalEntry[]]>()]),
  );
  const warnedReporters = new Set<string>();
  const warnOnce = (reporter: Reporter, error: unknown): void => {
    if (warnedReporters.has(reporter.name)) return;
    warnedReporters.add(reporter.name);
    warn(`Could not write the ${reporter.name}: ${error instanceof Error ? error.message : String(error)}`);
  };
  const flushReportQueue = async (reporter: Reporter): Promise<void> => {
    const queue = queuedReports.get(reporter.name);
    for (const [id, snapshot] of queue ?? []) {
      queue?.delete(id);
      await callWithThrowAsRejection(() => reporter.report(...snapshot)).catch((error: unknown) =>
        warnOnce(reporter, error),
      );
    }
    runningReports.delete(reporter.name);
  };
  return {
    report: (rollout, journal) => {
      for (const reporter of reporters) {
        queuedReports.get(reporter.name)?.set(rollout.plan.target.rolloutId, [rollout, journal]);
        if (!runningReports.has(reporter.name)) runningReports.set(reporter.name, flushReportQueue(reporter));
      }
    },
    conclude: async (outcome, journal, pods) => {
      // The final report replaces this rollout's queued progress reports, so those are dropped. Queued reports of other
      // rollouts, which `sweep` ended, are kept because those rollouts get no other report.
      if (outcome.kind === 'finished')
        for (const queue of queuedReports.values()) queue.delete(outcome.rollout.plan.target.rolloutId);
      await Promise.all(
        reporters.map(async (reporter) => {
          // The final report is attempted even if the previous progress report hangs.
          await awaitWithTimeout(concludeMs, runningReports.get(reporter.name)).catch((error: unknown) =>
            warnOnce(reporter, error),
          );
          const finalReport = callWithThrowAsRejection(() => reporter.conclude(outcome, journal, pods));
          await awaitWithTimeout(concludeMs, finalReport).catch((error: unknown) => warnOnce(reporter, error));
        }),
      );
    },
  };
};

/** Calls a function so that a synchronous throw also becomes a rejected promise. */
const callWithThrowAsRejection = async (work: () => Promise<void>): Promise<void> => work();

/**
 * Waits for `work`, and rejects after the time limit. It uses its own timer, because `AbortSignal.timeout` does not
 * keep the process alive.
 */
const awaitWithTimeout = async (limitMs: Ms, work: Promise<void> | undefined): Promise<void> => {
  if (work === undefined) return;
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`no response within ${limitMs / 1000}s`)), limitMs);
  });
  try {
    await Promise.race([work, timeout]);
  } finally {
    clearTimeout(timer);
  }
};
