import { isDeepStrictEqual } from 'node:util';
import type { Sender } from '../stack/senders.ts';
import type { LoadReport } from '../stack/tally.ts';
import { type ActionRun, type Inputs, startAction, tailOf } from './action.ts';
import { heldUntilWritten } from './held.ts';
import { type Held, watchWeights } from './journal.ts';
import { type KubeObject, listAt, textAt } from './json.ts';
import { paths } from './kube.ts';
import { claimNothingLeft, claimUntouched, type Snapshot, snapshot } from './remains.ts';
import { type Context, openShop, type Shop, untilMeasured } from './shop.ts';
import {
  type Answered,
  fits,
  httpSender,
  lost,
  lostSince,
  lostText,
  percent,
  shareOf,
  startTraffic,
  type Traffic,
  untilServed,
} from './traffic.ts';

export interface Case {
  readonly shop: Shop;
  readonly before: Snapshot;
  readonly traffic: Traffic;
}

export interface CaseShape {
  readonly namespace: string;
  readonly objects: readonly KubeObject[];
  readonly rps: number;
  readonly sender?: Sender;
  /** The counter to wait for, which shows that Prometheus has scraped the traffic. */
  readonly metric?: string;
}

/**
 * Without `--full`, rates of up to 100 a second are capped at 50, because each request costs 1 to 2 ms on two cores.
 * Higher rates are deliberate, and are kept.
 */
const chooseRequestRate = ({ full }: Context, { rps }: CaseShape): number =>
  full || rps > 100 ? rps : Math.min(rps, 50);

/** Deploys the example app, starts traffic, waits for its metrics, and snapshots the namespace before the release. */
export const openCase = async (context: Context, options: CaseShape): Promise<Case> => {
  const shop = await openShop(context, options.namespace, options.objects);
  const sender = options.sender ?? httpSender(shop.host);
  await untilServed(sender);
  const traffic = startTraffic({
    sender,
    rps: chooseRequestRate(context, options),
    seed: `${context.seed} ${options.namespace}`,
  });
  await untilMeasured(shop, options.metric);
  return { shop, before: await snapshot(context.kube, shop), traffic };
};

export const runAction = (context: Context, inputs: Inputs): Promise<ActionRun> =>
  startAction(inputs, context.github.url).done;

export interface Watching {
  readonly run: ActionRun;
  readonly held: readonly Held[];
}

/** Runs the action, and records the route's weights with an independent watch. */
export const runWatched = async (
  context: Context,
  { user }: Shop,
  inputs: Inputs,
  route: KubeObject,
  backend: string,
  rule = 0,
): Promise<Watching> => {
  const weightWatch = await watchWeights(context.kube, route, backend, rule);
  try {
    const run = await runAction(context, inputs);
    return { run, held: heldUntilWritten(context, user, [route.kind], weightWatch.held()) };
  } finally {
    weightWatch.stop();
  }
};

export const claimStatus = (
  context: Context,
  run: ActionRun,
  status: string,
  reasonCode: string,
  exitCode: number,
): void => {
  const actual = [run.outputs['status'], run.outputs['reason-code'], run.exitCode];
  const holds = isDeepStrictEqual(actual, [status, reasonCode, exitCode]);
  const seconds = ((run.endedAt - run.startedAt) / 1000).toFixed(1);
  const measured = `${actual.join(', ')} after ${seconds} s: ${run.outputs['reason']}`;
  context.claims.claim(`ends as ${status} (${reasonCode})`, holds, holds ? measured : `${measured} | ${tailOf(run)}`);
};

export const claimNoneLost = (context: Context, report: LoadReport, description = 'no request is lost'): void => {
  context.claims.figure({ kind: 'requests', sent: report.sent, lost: lost(report) });
  context.claims.claim(description, lost(report) === 0 && report.sent > 0, lostText(report));
};

/**
 * Asserts that a good release lost no requests. Errors from the bad version that was released before it, under the same
 * load, do not count.
 */
export const claimNoneLostSince = (context: Context, { traffic }: Case, from: number, badVersion: string): void => {
  const lostRequests = lostSince(traffic.answers, from, badVersion);
  const sent = traffic.answers.filter(({ sentAt }) => sentAt >= from).length;
  context.claims.figure({ kind: 'requests', sent, lost: lostRequests.length });
  const measured = `${lostRequests.length} of ${sent} ${lostRequests.length > 0 ? JSON.stringify(lostRequests.slice(0, 3)) : ''}`;
  context.claims.claim('nothing is lost in the good release', lostRequests.length === 0 && sent > 0, measured);
};

/** The time for which Traefik may keep the old routing after it has accepted a change. */
export const SETTLE_MS = 1000;

/** Asserts that the route held each requested weight, and that user requests were split accordingly. */
export const claimShares = (
  context: Context,
  held: readonly Held[],
  answers: readonly Answered[],
  version: string,
  weights: readonly number[],
): void => {
  for (const weight of weights) {
    const span = held.find((candidate) => Math.abs(candidate.weight - weight) < 0.0005);
    const share = shareOf(answers, version, (span?.from ?? 0) + SETTLE_MS, span?.to ?? 0);
    const measured = span
      ? `${percent(share.share)} of ${share.requests} requests`
      : `never held; the route had ${held.map((heldWeight) => percent(heldWeight.weight)).join(', ')}`;
    context.claims.figure({ kind: 'share-error', value: Math.abs(share.share - weight) });
    context.claims.claim(`${percent(weight)} asked is what users get`, fits(share, weight), measured);
  }
};

/** Asserts that stable's spec is unchanged except for the new image. */
export const claimPromoted = async (
  context: Context,
  { shop, before }: Omit<Case, 'traffic'> & Partial<Case>,
  deployment: string,
  image: string,
): Promise<void> => {
  const original = before.get(`Deployment/${deployment}`);
  const current = await context.kube.get(`${paths.deployments(shop.namespace)}/${deployment}`);
  const [container] = listAt(original, 'spec', 'template', 'spec', 'containers');
  const oldImage = JSON.stringify(textAt(container, 'image'));
  const expected: unknown = JSON.parse(
    JSON.stringify(original?.spec ?? null).replaceAll(oldImage, JSON.stringify(image)),
  );
  const holds = isDeepStrictEqual(current.spec, expected);
  const measured = holds ? `only the image differs: ${image}` : { expected, is: current.spec };
  context.claims.claim('stable runs the new image and is else what it was', holds, measured);
};

/** Asserts that the named objects are unchanged, and that the release left nothing behind. */
export const claimRestored = async (
  context: Context,
  { shop, before }: Case,
  untouched: readonly string[],
): Promise<void> => {
  for (const name of untouched) await claimUntouched(context, shop, before, name);
  await claimNothingLeft(context, shop, before, shop.namespace);
};
