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
  /** Counts the requests that time out from now on as this version's, because they have no response to name it. */
  blameTimeoutsOn(version: string): void;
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
/** The senders give up after 10 s. Their timer may fire slightly early. */
const MIN_TIMEOUT_MS = 9_900;

/** Waits until the host responds, and then sends it traffic until `end` is called. */
export const startContenderTraffic = async (
  { host, sender = createGatewayHttpSender(host) }: Pick<InstalledContenderApp, 'host' | 'sender'>,
  seed: string,
): Promise<ContenderTraffic> => {
  await waitUntilAppResponds(sender);
  const counts = new Map<string, ResponseCount>();
  let releasedVersion = NO_VERSION;
  const load = startOpenLoopLoad({
    sender,
    rps: CONTENDER_RPS,
    seconds: 24 * 3600,
    seed,
    onAnswer: ({ version: responder, code, sentAt, endedAt }) => {
      const version = code === 0 && endedAt - sentAt >= MIN_TIMEOUT_MS ? releasedVersion : responder;
      const count = counts.get(version) ?? { answers: 0, failed: 0, first: sentAt, last: sentAt };
      counts.set(version, count);
      count.answers += 1;
      if (code !== 200) count.failed += 1;
      count.first = Math.min(count.first, sentAt);
      count.last = Math.max(count.last, sentAt);
    },
  });
  return {
    blameTimeoutsOn: (version) => {
      releasedVersion = version;
    },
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
