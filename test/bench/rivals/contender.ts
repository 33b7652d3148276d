import { setTimeout as sleep } from 'node:timers/promises';
import type { SuiteContext } from '../../e2e/harness/shop.ts';

export interface ContenderOutcome {
  /** `no verdict` means that the release was neither promoted nor rolled back. */
  readonly verdict: 'promoted' | 'rolled-back' | 'no verdict';
  readonly reason: string;
}

/** A tool that the benchmark compares, in one configuration. */
export interface Contender {
  readonly key: string;
  readonly name: string;
  /** Deploys the app in a new namespace, and resolves when it can receive traffic. */
  install(context: SuiteContext, namespace: string): Promise<void>;
  /** Runs while stable serves its users, and does not count towards the release's duration. */
  prepare?(context: SuiteContext, namespace: string): Promise<void>;
  /** Releases the version with this tag. Resolves when it is rolled back, or when its promotion is complete. */
  release(context: SuiteContext, namespace: string, tag: string): Promise<ContenderOutcome>;
}

const MAX_RELEASE_MS = 20 * 60_000;

/** Reads a controller's status every second, until it has an outcome. */
export const pollOutcome = async (readOutcome: () => Promise<ContenderOutcome | null>): Promise<ContenderOutcome> => {
  const deadline = Date.now() + MAX_RELEASE_MS;
  while (Date.now() < deadline) {
    const outcome = await readOutcome();
    if (outcome !== null) return outcome;
    await sleep(1_000);
  }
  return { verdict: 'no verdict', reason: 'timed out' };
};
