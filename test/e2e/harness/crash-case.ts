import { setTimeout as sleep } from 'node:timers/promises';
import { type ActionRun, type Inputs, tailOf } from './action.ts';
import { type Place, reached } from './crash-points.ts';
import type { Gate } from './gate.ts';
import type { Watched } from './journal.ts';
import { textAt } from './json.ts';
import { paths } from './kube.ts';
import { differences, snapshot } from './remains.ts';
import { APP, inScene, live, quickInputs, type Scenario, type Scene } from './scene.ts';
import type { Context } from './shop.ts';
import type { Answered } from './traffic.ts';

/** The rollout of a killed run, still under user traffic and waiting to be recovered. */
export interface Wreck extends Scene {
  readonly namespace: string;
  readonly place: Place;
  /** The killed run's inputs, but without the crash proxy. */
  readonly inputs: Inputs;
  /** The time of the kill, in epoch ms. */
  readonly killedAt: number;
}

export interface Rescue {
  /** The status and reason code that the recovery run reported. */
  readonly said: string;
  /** The reason why the recovery counts as failed. Null if it succeeded. */
  readonly trouble: string | null;
}

/** A recovery method that is set up for one run, and that recovers the rollout after the run is killed. */
export interface Attendant {
  /** The extra inputs that the run needs for this recovery method. */
  readonly inputs: Inputs;
  rescue(context: Context, crashed: Wreck): Promise<Rescue>;
  end(): void;
}

/** A way to recover a killed run's rollout, such as the next run, a sweep or the watchdog. */
export interface Net {
  readonly name: string;
  /** True if a rollout that is killed before the point of no return must end on the old version. */
  readonly returns: boolean;
  /** True if this recovery method applies to a crash at that site. */
  covers(place: Place): boolean;
  /** Sets up the recovery method. It is called with the run's inputs before the run starts. */
  attend(context: Context, scene: Scene, inputs: Inputs): Promise<Attendant>;
}

/** A row of the crash matrix: the result of one crash site with one recovery method. */
export interface Row {
  readonly place: Place;
  readonly net: string;
  /** True if the run was killed at the intended site. */
  readonly isReached: boolean;
  /** The canary's weight in the route when the run was killed. */
  readonly weightAtKill: number;
  readonly finalWeight: number;
  /** Stable's image at the end. */
  readonly stable: string;
  /** The objects, labels and annotations that were left behind. */
  readonly left: readonly string[];
  readonly sent: number;
  readonly lost: number;
  /** The number of requests that the bad version failed after the kill. */
  readonly harmed: number;
  /** The time in ms from the kill until one good version had all traffic. NaN if that never happened. */
  readonly safeMs: number;
  /** The time in ms from the kill until the recovery finished. */
  readonly cleanMs: number;
  readonly said: string;
  readonly trouble: string | null;
}

export const isLoss = ({ code, version }: Answered): boolean => (code < 200 || code > 299) && !version.includes('bad');
const isBadVersionError = ({ code, version }: Answered): boolean =>
  (code < 200 || code > 299) && version.includes('bad');

/**
 * The watch may report the killed run's last write late. No other run changes the weights in this time, because the
 * Lease has not expired yet.
 */
const WATCH_LAG_MS = 3000;

/** Returns the time in ms from `at` until one good version had all traffic, or NaN if that never happened. */
const measureTimeToSafety = (weights: Watched, at: number, isBad: boolean): number => {
  const isSafe = (weight: number): boolean => weight === 0 || (weight === 1 && !isBad);
  const safeSpan = weights.held().find(({ weight, to }) => to > at + WATCH_LAG_MS && isSafe(weight));
  return safeSpan === undefined ? Number.NaN : Math.max(0, safeSpan.from - at);
};

/** Lists the differences from the initial snapshot, after giving the garbage collector up to 10 seconds. */
export const leftOf = async (context: Context, { opened }: Scene): Promise<readonly string[]> => {
  let leftovers: readonly string[] = [];
  for (let tries = 0; tries < 20; tries += 1) {
    leftovers = differences(opened.before, await snapshot(context.kube, opened.shop));
    if (leftovers.length === 0) return leftovers;
    await sleep(500);
  }
  return leftovers;
};

const buildCrashResult = async (
  context: Context,
  crashed: Wreck,
  method: Net,
  rescue: Rescue,
  cleanMs: number,
): Promise<Row> => {
  const { namespace, opened, weights, killedAt, place } = crashed;
  const held = weights.held();
  const leftovers = await leftOf(context, crashed);
  const stable = await context.kube.get(`${paths.deployments(namespace)}/${APP}`);
  await opened.traffic.end();
  const { answers } = opened.traffic;
  return {
    place,
    net: method.name,
    isReached: true,
    weightAtKill: held.findLast(({ from }) => from <= killedAt + WATCH_LAG_MS)?.weight ?? 0,
    finalWeight: weights.held().at(-1)?.weight ?? 0,
    stable: textAt(stable, 'spec', 'template', 'spec', 'containers', 0, 'image'),
    left: leftovers,
    sent: answers.length,
    lost: answers.filter(isLoss).length,
    harmed: answers.filter((response) => isBadVersionError(response) && response.sentAt >= killedAt).length,
    safeMs: measureTimeToSafety(weights, killedAt, place.scenario === 'failing'),
    cleanMs,
    ...rescue,
  };
};

const buildUnreachedResult = (site: Place, method: Net, run: ActionRun): Row => ({
  place: site,
  net: method.name,
  isReached: false,
  weightAtKill: Number.NaN,
  finalWeight: Number.NaN,
  stable: '',
  left: [],
  sent: 0,
  lost: 0,
  harmed: 0,
  safeMs: Number.NaN,
  cleanMs: Number.NaN,
  said: `${run.outputs['status']}`,
  trouble: `the point was not reached: ${tailOf(run)}`,
});

export interface CrashShape {
  readonly scenario: Scenario;
  readonly place: Place;
  readonly net: Net;
  readonly gate: Gate;
}

/**
 * Kills a run at a crash site, and then recovers its rollout. The concurrency slot is released after the kill, because
 * the recovery mostly waits.
 */
export const crash = async (
  context: Context,
  namespace: string,
  { scenario, place, net, gate }: CrashShape,
): Promise<Row> => {
  const releaseSlot = await gate.enter();
  return inScene(context, namespace, async (scene) => {
    const inputs = quickInputs(scene.opened, scenario);
    const session = await net.attend(context, scene, inputs);
    const scenarioWithInputs = { ...scenario, inputs: { ...scenario.inputs, ...session.inputs } };
    const { run, proxy } = await live(context, scene, scenarioWithInputs, place.crash).finally(releaseSlot);
    const crashEvent = proxy.struck();
    if (crashEvent === undefined) return buildUnreachedResult(place, net, run);
    const resolvedSite = reached(place, crashEvent.write);
    const crashed: Wreck = { ...scene, namespace, place: resolvedSite, inputs, killedAt: crashEvent.at };
    const rescue = await session.rescue(context, crashed).finally(session.end);
    return buildCrashResult(context, crashed, net, rescue, Date.now() - crashEvent.at);
  }).finally(releaseSlot);
};
