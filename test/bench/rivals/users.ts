import { createPortHttpSender, waitUntilAppResponds } from '../../e2e/harness/traffic.ts';
import { startOpenLoopLoad } from '../../e2e/stack/load.ts';
import { PORT } from '../../e2e/stack/settings.ts';
import type { TimedResponse } from '../../e2e/stack/tally.ts';
import { type AppVersion, getAppHost, STABLE_TAG } from './app.ts';

/** What the users of one app saw. The last two figures show whether the machine kept up. */
export interface UserReport {
  /** The requests that the new version failed, left unanswered or answered slowly. */
  readonly harmed: number;
  /** The other requests that no pod answered. */
  readonly lost: number;
  readonly sentPerSecond: number;
  readonly stableP99Ms: number;
}

/** The senders give up after 10 s. Their timer may fire slightly early. */
const MIN_TIMEOUT_MS = 9_900;

const isHarmedBy = ({ key, tag }: AppVersion, { version, code, sentAt, endedAt }: TimedResponse): boolean => {
  // A request that hangs has no response that could name its version.
  if (key === 'hangs') return code === 0 && endedAt - sentAt >= MIN_TIMEOUT_MS;
  return version === tag && (key === 'slow' || code !== 200);
};

/** Waits until the app responds, and then sends it requests through Istio until the returned function is called. */
export const startUsers = async (
  namespace: string,
  version: AppVersion,
  rps: number,
): Promise<() => Promise<UserReport>> => {
  const sender = createPortHttpSender(PORT.istioGateway, getAppHost(namespace));
  await waitUntilAppResponds(sender);
  let [harmed, lost] = [0, 0];
  const onAnswer = (response: TimedResponse): void => {
    if (isHarmedBy(version, response)) harmed += 1;
    else if (response.version === 'none') lost += 1;
  };
  // A version that hangs keeps every request open until its timeout.
  const load = startOpenLoopLoad({ sender, rps, seconds: 3600, seed: namespace, inFlight: 20 * rps, onAnswer });
  return async () => {
    load.stop();
    const report = await load.report;
    return { harmed, lost, sentPerSecond: report.rps, stableP99Ms: report.versions[STABLE_TAG]?.p99Ms ?? 0 };
  };
};
