import { API_FAULTS, type NamedFault } from './api-faults.ts';
import type { FaultTarget } from './inject.ts';
import { METRICS_FAULTS, NO_DATA_FAULTS } from './metrics-faults.ts';
import { FAULT_PHASES, type FaultPhase } from './moments.ts';
import { listTrialProblems, runFaultTrial, type TrialResult } from './trial.ts';
import type { FaultEnvironment } from './world.ts';

/** A cell of the fault table: one fault, injected in one rollout phase. */
export interface FaultCase {
  readonly side: FaultTarget;
  readonly fault: NamedFault;
  readonly moment: FaultPhase;
  /** Goes into the image tag, so that releases in the same namespace differ. */
  readonly number: number;
}

const listFaultsForServer = (side: FaultTarget): readonly NamedFault[] =>
  side === 'api' ? API_FAULTS : METRICS_FAULTS;

export const FAULT_CASES: readonly FaultCase[] = (['api', 'metrics'] as const)
  .flatMap((side) =>
    listFaultsForServer(side).flatMap((fault) => FAULT_PHASES.map((moment) => ({ side, fault, moment }))),
  )
  .map((faultCase, index) => ({ ...faultCase, number: index + 1 }));

interface ExpectedOutcome {
  readonly status: string;
  readonly reasonCodes: readonly string[];
  readonly finalWeight: string;
}

const PROMOTED: ExpectedOutcome = { status: 'promoted', reasonCodes: ['completed'], finalWeight: '100' };

/**
 * Returns the outcome that a fault case must have. A bad release that is already rolling back keeps `metric-failed` as
 * its reason.
 */
const getExpectedOutcome = ({ side, fault, moment }: FaultCase): ExpectedOutcome => {
  if (moment === 'rolling-back') return { status: 'rolled-back', reasonCodes: ['metric-failed'], finalWeight: '0' };
  const canRollBack = moment !== 'committed';
  if (side === 'api' && fault.name === '422') {
    // A 422 is permanent, so the rollout is rolled back. Past the point of no return, it halts instead.
    return canRollBack
      ? { status: 'rolled-back', reasonCodes: ['refused-by-cluster'], finalWeight: '0' }
      : { status: 'halted', reasonCodes: ['refused-by-cluster', 'promote-failed'], finalWeight: '100' };
  }
  const isDuringAnalysis = moment === 'preparing' || moment === 'progressing';
  if (side === 'metrics' && isDuringAnalysis && NO_DATA_FAULTS.includes(fault))
    return { status: 'rolled-back', reasonCodes: ['metric-no-data'], finalWeight: '0' };
  return PROMOTED;
};

export const formatFaultCaseName = ({ side, fault, moment }: FaultCase): string =>
  `${side} ${fault.name} while ${moment}`;

/** The action may not open a watch during the fault, so `watch expired` may hit no request. */
const mayMissRequests = ({ fault }: FaultCase): boolean => fault.name === 'watch expired';

const listOutcomeMismatches = (faultCase: FaultCase, { ended, injected }: TrialResult): readonly string[] => {
  const { status, reasonCodes, finalWeight } = getExpectedOutcome(faultCase);
  const didFaultsHit = injected.every(({ hits }) => hits() > 0) || mayMissRequests(faultCase);
  return [
    ...(ended.status === status ? [] : [`${ended.status}, not ${status}`]),
    ...(reasonCodes.includes(ended.reasonCode) ? [] : [`${ended.reasonCode}, not ${reasonCodes.join(' or ')}`]),
    ...(ended.finalWeight === finalWeight ? [] : [`final weight ${ended.finalWeight}, not ${finalWeight}`]),
    ...(didFaultsHit ? [] : ['the fault hit no request']),
  ];
};

/** Runs one fault case. The image tag depends on the case's number, so a case always releases the same version. */
export const runFaultCase = (
  world: FaultEnvironment,
  { side, fault, moment, number }: FaultCase,
  options: { readonly gitHubIsDead: boolean },
): Promise<TrialResult> =>
  runFaultTrial(world, {
    tag: moment === 'rolling-back' ? `2.${number}-bad50` : `2.${number}`,
    injections: [{ side, fault, moment, forMs: fault.ms }],
    ...options,
  });

/** Lists the ways in which a fault case missed its expected outcome or broke an invariant. Empty if it passed. */
export const listFaultCaseProblems = (
  world: FaultEnvironment,
  faultCase: FaultCase,
  result: TrialResult,
): readonly string[] => [...listOutcomeMismatches(faultCase, result), ...listTrialProblems(world, result)];
