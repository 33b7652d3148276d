import { createWordSeededRandom } from '../stack/random.ts';
import { API_FAULTS } from './api-faults.ts';
import { describeInjection, type FaultInjection } from './inject.ts';
import { METRICS_FAULTS } from './metrics-faults.ts';
import { FAULT_PHASES, type FaultPhase } from './moments.ts';
import type { FaultTrial, Interruption } from './trial.ts';

type Random = () => number;

const ALL_PHASES: readonly FaultPhase[] = ['checking', ...FAULT_PHASES];

const pickRandomItem = <Item>(random: Random, items: readonly Item[]): Item => {
  const item = items[Math.floor(random() * items.length)];
  if (item === undefined) throw new Error('nothing to pick from');
  return item;
};

/** Draws a fault duration, favouring short ones. 4% of them outlast the lock's Lease. */
const drawFaultDurationMs = (random: Random): number =>
  Math.round(random() < 0.04 ? 32_000 : 300 + 5000 * random() ** 2);

const drawInjection = (random: Random): FaultInjection => {
  const side = random() < 0.6 ? 'api' : 'metrics';
  return {
    side,
    fault: pickRandomItem(random, side === 'api' ? API_FAULTS : METRICS_FAULTS),
    moment: pickRandomItem(random, ALL_PHASES),
    afterMs: random() < 0.4 ? 0 : Math.round(3000 * random()),
    forMs: side === 'metrics' && random() < 0.3 ? null : drawFaultDurationMs(random),
  };
};

const drawInterruption = (random: Random): Interruption | null => {
  const roll = random();
  if (roll > 0.3) return null;
  return {
    kind: roll < 0.1 ? 'kill' : 'cancel',
    moment: pickRandomItem(random, ALL_PHASES),
    afterMs: Math.round(4000 * random() ** 2),
  };
};

/**
 * The same seed gives the same schedule on every machine. Which requests the faults hit still depends on the machine's
 * timing.
 */
export const buildRandomFaultSchedule = (seed: string): FaultTrial => {
  const random = createWordSeededRandom('schedule', seed);
  const isBad = random() < 0.25;
  const count = 1 + Math.floor(3 * random());
  return {
    tag: isBad ? '2.0-bad50' : '2.0',
    injections: Array.from({ length: count }, () => drawInjection(random)),
    interruption: drawInterruption(random),
    gitHubIsDead: random() < 0.3,
  };
};

export const describeFaultSchedule = ({ tag, injections, interruption, gitHubIsDead }: FaultTrial): string =>
  [
    tag,
    ...injections.map(describeInjection),
    ...(interruption === null ? [] : [`${interruption.kind} at ${interruption.moment} + ${interruption.afterMs} ms`]),
    ...(gitHubIsDead ? ['GitHub is down'] : []),
  ].join('; ');
