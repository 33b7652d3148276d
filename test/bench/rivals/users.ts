import { createGatewayHttpSender, waitUntilAppResponds } from '../../e2e/harness/traffic.ts';
import { startOpenLoopLoad } from '../../e2e/stack/load.ts';
import type { LoadReport } from '../../e2e/stack/tally.ts';
import { CONTENDER_RPS, type InstalledContenderApp } from './contender.ts';

/** The responses that users received from one version. */
export interface VersionResponseStats {
  readonly answers: number;
  readonly failed: number;
  /** The time from the first request that the version answered to the last. */
  readonly exposedMs: number;
}

export interface ContenderTraffic {
  of(version: string): VersionResponseStats;
  /**
   * Returns the number of requests so far that no pod answered, because the proxy rejected them or the connection
   * broke.
   */
  lost(): number;
  end(): Promise<LoadReport>;
}

interface ResponseCount {
  answers: number;
  failed: number;
  first: number;
  last: number;
}

const NO_VERSION = 'none';

/** Waits until the host responds, and then sends it traffic until `end` is called. */
export const startContenderTraffic = async (
  { host, sender = createGatewayHttpSender(host) }: Pick<InstalledContenderApp, 'host' | 'sender'>,
  seed: string,
): Promise<ContenderTraffic> => {
  await waitUntilAppResponds(sender);
  const counts = new Map<string, ResponseCount>();
  const load = startOpenLoopLoad({
    sender,
    rps: CONTENDER_RPS,
    seconds: 24 * 3600,
    seed,
    onAnswer: ({ version, code, sentAt }) => {
      const count = counts.get(version) ?? { answers: 0, failed: 0, first: sentAt, last: sentAt };
      counts.set(version, count);
      count.answers += 1;
      if (code !== 200) count.failed += 1;
      count.first = Math.min(count.first, sentAt);
      count.last = Math.max(count.last, sentAt);
    },
  });
  return {
    of: (version) => {
      const { answers, failed, first, last } = counts.get(version) ?? { answers: 0, failed: 0, first: 0, last: 0 };
      return { answers, failed, exposedMs: last - first };
    },
    lost: () => counts.get(NO_VERSION)?.failed ?? 0,
    end: () => {
      load.stop();
      return load.report;
    },
  };
};
