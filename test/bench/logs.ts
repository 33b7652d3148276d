// Measures how often `preset: logs` rolls back simulated releases. The error patterns are assumed, not recorded.
//
//    npx node test/bench/logs.ts

import type { VersionLogCounts } from '../../src/base/model/logs.ts';
import type { VersionRole } from '../../src/base/util/units.ts';
import { ODDS_THRESHOLDS } from '../../src/core/analysis/questions/compare-rates.ts';
import {
  addLogsReading,
  computeLogsVerdict,
  INITIAL_LOGS_STATE,
  LOG_READ_INTERVAL_MS,
  MAX_PODS_PER_READ,
} from '../../src/core/analysis/questions/success/logged-errors.ts';
import { createRandomStream } from '../sandbox/random.ts';

const RUNS = 1_000;
const READS_PER_STEP = 6;
const MAX_HELD_READS = 30;

interface Workload {
  readonly stablePods: number;
  readonly weights: readonly number[];
  readonly hasRouter: boolean;
}

interface ErrorPattern {
  /** The errors per pod and minute of both versions, at the load that a stable pod had before the release. */
  readonly rate: number;
  /** The canary's additional errors per pod and minute, at the same load. */
  readonly added?: number;
  /** Incidents of single pods, which log 50 errors in each read that they last. */
  readonly incidents?: { readonly perPodHour: number; readonly reads: number };
  /** Each pod's rate is multiplied by a lasting factor between 1 and this number. */
  readonly spread?: number;
}

const WORKLOADS: Readonly<Record<string, Workload>> = {
  '1 worker': { stablePods: 1, weights: [0.5], hasRouter: false },
  '3 workers': { stablePods: 3, weights: [0.25, 0.5], hasRouter: false },
  '10 pods, router': { stablePods: 10, weights: [0.05, 0.1, 0.2, 0.5, 0.8], hasRouter: true },
};

const PATTERNS: Readonly<Record<string, ErrorPattern>> = {
  'equal: 1/min': { rate: 1 },
  'equal: 50/min': { rate: 50 },
  'equal: 10/min, pods differ up to 3 times': { rate: 10, spread: 3 },
  'equal: 6 bursts per pod and hour': { rate: 0.2, incidents: { perPodHour: 6, reads: 1 } },
  'equal: a 60s incident per pod and hour': { rate: 0.2, incidents: { perPodHour: 1, reads: 6 } },
  'worse: 60/min, stable 2/min': { rate: 2, added: 58 },
  'worse: 6/min, stable none': { rate: 0, added: 6 },
  'worse: 1/min, stable none': { rate: 0, added: 1 },
  'worse: 110/min, stable 50/min': { rate: 50, added: 60 },
};

const drawPoisson = (mean: number, random: () => number): number => {
  let count = 0;
  const drawGap = (): number => -Math.log(1 - random());
  for (let time = drawGap(); time < mean; time += drawGap()) count += 1;
  return count;
};

const isRolledBack = ({ stablePods, weights, hasRouter }: Workload, pattern: ErrorPattern, seed: number): boolean => {
  const { rate, added = 0, incidents = { perPodHour: 0, reads: 0 }, spread = 1 } = pattern;
  const random = createRandomStream(seed);
  const createPod = () => ({ factor: spread ** random(), incidentReads: 0 });
  const pods = { canary: [createPod()], stable: Array.from({ length: stablePods }, createPod) };
  let state = INITIAL_LOGS_STATE;
  let heldReads = 0;

  const readVersion = (version: VersionRole, share: number): VersionLogCounts => {
    const load = hasRouter ? (share * stablePods) / pods[version].length : 1;
    const mean = ((rate + (version === 'canary' ? added : 0)) * load * LOG_READ_INTERVAL_MS) / 60_000;
    const counts = pods[version].map((pod) => {
      pod.incidentReads = Math.max(0, pod.incidentReads - 1);
      if (random() < (incidents.perPodHour * LOG_READ_INTERVAL_MS) / 3_600_000) pod.incidentReads = incidents.reads;
      const errors = drawPoisson(mean * pod.factor, random) + (pod.incidentReads > 0 ? 50 : 0);
      return { errors, otherLines: 1, coverage: 1 };
    });
    const start = (state.readCount * MAX_PODS_PER_READ[version]) % counts.length;
    const inTurn = [...counts.slice(start), ...counts.slice(0, start)];
    return { readyPods: counts.length, pods: inTurn.slice(0, MAX_PODS_PER_READ[version]) };
  };

  for (const [step, weight] of weights.entries()) {
    const canaryPods = Math.ceil((stablePods * weight) / (hasRouter ? 1 : 1 - weight));
    while (pods.canary.length < canaryPods) pods.canary.push(createPod());
    for (let read = 1; ; read += 1) {
      const context = {
        step,
        stepCount: weights.length,
        trafficShare: hasRouter ? weight : null,
        rollbackOdds: ODDS_THRESHOLDS.balanced.rollbackOdds,
        hasReachedMaxHold: heldReads >= MAX_HELD_READS,
      };
      const countsByVersion = { canary: readVersion('canary', weight), stable: readVersion('stable', 1 - weight) };
      // A worker's new pod is still starting during the first read of a step.
      if (!hasRouter && step === 0 && read === 1) continue;
      const period = { from: state.readAt, to: state.readAt + LOG_READ_INTERVAL_MS };
      state = addLogsReading(state, { kind: 'counted', ...period, countsByVersion, cursors: {} }, context);
      const { kind } = computeLogsVerdict(state, context);
      if (kind === 'failed') return true;
      if (read < READS_PER_STEP) continue;
      if (kind !== 'held') break;
      heldReads += 1;
    }
  }
  return false;
};

console.log(`| Errors per pod | ${Object.keys(WORKLOADS).join(' | ')} |\n|---|---|---|---|`);
for (const [name, pattern] of Object.entries(PATTERNS)) {
  const cells = Object.values(WORKLOADS).map((workload) => {
    const rollbacks = Array.from({ length: RUNS }, (_, seed) => isRolledBack(workload, pattern, seed)).filter(Boolean);
    return `${(100 * rollbacks.length) / RUNS}%`;
  });
  console.log(`| ${name} | ${cells.join(' | ')} |`);
}
