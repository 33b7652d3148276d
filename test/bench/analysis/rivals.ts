import type { RequestCounts } from '../../../src/base/model/evidence.ts';
import {
  getSimulatedStepWeight,
  SIMULATED_STEP_SECONDS,
  SIMULATED_WEIGHTS,
  type SimulatedReleaseResult,
} from './ramp.ts';
import type { TrafficSimulator } from './world.ts';

/** The success rate that the examples of both Flagger and Argo Rollouts require. */
const MIN_SUCCESS_RATE = 0.99;

const meetsSuccessRate = ({ requests, failures }: RequestCounts): boolean =>
  requests > 0 && 1 - failures / requests >= MIN_SUCCESS_RATE;

/**
 * Models Flagger 1.44.0 (pkg/controller/scheduler.go). Each interval it checks the canary's last minute, and no data
 * counts as a failure. A failed check freezes the weight and is never reset. An iteration that starts with `threshold`
 * failed checks rolls back.
 *
 * The model favours Flagger: counts are exact and available at once, without scrapes or `rate()`.
 */
export const simulateFlaggerRelease = (world: TrafficSimulator, threshold: number): SimulatedReleaseResult => {
  let [step, failedChecks, seconds, harmed] = [0, 0, 0, 0];
  for (;;) {
    const { canary } = world.pass(SIMULATED_STEP_SECONDS, getSimulatedStepWeight(step));
    seconds += SIMULATED_STEP_SECONDS;
    harmed += canary.failures;
    if (failedChecks >= threshold) return { rolledBack: true, seconds, harmed, atOnce: false, held: true };
    if (!meetsSuccessRate(canary)) failedChecks += 1;
    else if (step + 1 === SIMULATED_WEIGHTS.length)
      return { rolledBack: false, seconds, harmed, atOnce: false, held: failedChecks > 0 };
    else step += 1;
  }
};

/**
 * Models the background analysis of Argo Rollouts 1.9.1 (analysis/analysis.go), with one measurement a minute. It
 * aborts at once after more than `failureLimit` failed measurements, and the weight keeps rising until then. No data is
 * an error, not a failure. Four errors in a row are tolerated, and more cannot occur here.
 *
 * The model favours Argo Rollouts: counts are exact and available at once.
 */
export const simulateArgoRelease = (world: TrafficSimulator, failureLimit: number): SimulatedReleaseResult => {
  let [failedChecks, harmed] = [0, 0];
  for (const [step, weight] of SIMULATED_WEIGHTS.entries()) {
    const { canary } = world.pass(SIMULATED_STEP_SECONDS, weight);
    harmed += canary.failures;
    if (canary.requests > 0 && !meetsSuccessRate(canary)) failedChecks += 1;
    if (failedChecks > failureLimit)
      return {
        rolledBack: true,
        seconds: (step + 1) * SIMULATED_STEP_SECONDS,
        harmed,
        atOnce: step === 0,
        held: false,
      };
  }
  return {
    rolledBack: false,
    seconds: SIMULATED_WEIGHTS.length * SIMULATED_STEP_SECONDS,
    harmed,
    atOnce: false,
    held: false,
  };
};
