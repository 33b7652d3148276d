import {
  FAULT_CASES,
  type FaultCase,
  formatFaultCaseName,
  listFaultCaseProblems,
  runFaultCase,
} from '../faults/cases.ts';
import { runInParallelEnvironments } from '../faults/lanes.ts';
import type { FaultPhase } from '../faults/moments.ts';
import { openStackEnvironment } from '../faults/stack-world.ts';
import { type FaultTableRow, formatFaultTable, formatFaultTableCell } from '../faults/table.ts';
import { formatTrialDiagnostics, type TrialResult } from '../faults/trial.ts';
import { pickSeededSample } from '../harness/random-sample.ts';
import type { SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { createWordSeededRandom } from '../stack/random.ts';

/** If set, only the cases whose name contains this text run, such as `api 422 while`. */
const CASE_FILTER = process.env['CANARY_FAULT'] ?? '';

const buildFaultTableRows = (results: ReadonlyMap<FaultCase, TrialResult>): readonly FaultTableRow[] => {
  const rows = new Map<string, Map<FaultPhase, string>>();
  for (const faultCase of FAULT_CASES) {
    const result = results.get(faultCase);
    if (result === undefined) continue;
    const name = `${faultCase.side} ${faultCase.fault.name}`;
    const cells = rows.get(name) ?? new Map<FaultPhase, string>();
    rows.set(name, cells.set(faultCase.moment, formatFaultTableCell(result)));
  }
  return [...rows].map(([name, cells]) => ({ name, cells }));
};

/** More concurrent cases would starve two cores, and then no component responds in time. */
const CONCURRENT_CASES = 6;
const SHORT_FORM_CASE_COUNT = 6;

const selectFaultCases = ({ seed, full }: SuiteContext): readonly FaultCase[] => {
  if (CASE_FILTER !== '')
    return FAULT_CASES.filter((faultCase) => formatFaultCaseName(faultCase).includes(CASE_FILTER));
  return full ? FAULT_CASES : pickSeededSample(FAULT_CASES, SHORT_FORM_CASE_COUNT, 'faults', seed);
};

const printFailureDiagnostics = (faultCase: FaultCase, result: TrialResult): void => {
  console.log(formatTrialDiagnostics(result));
  console.log(`      to run only this case: CANARY_FAULT="${formatFaultCaseName(faultCase)}" npm run e2e -- faults`);
};

export const faultsSuite: E2eSuite = {
  name: 'faults',
  title: 'no request is lost when the API server or the metrics provider fails in any phase of a rollout',
  runsAlone: 'full',
  releases: 4,
  run: async (context) => {
    const { claims, seed } = context;
    const results = new Map<FaultCase, TrialResult>();
    await runInParallelEnvironments(
      selectFaultCases(context),
      CONCURRENT_CASES,
      (name) => openStackEnvironment(context, `faults-${name}`),
      async (environment, faultCase) => {
        // GitHub is not under test here, so it is down in a random fifth of the cases.
        const gitHubIsDead = createWordSeededRandom('faults', seed, faultCase.number)() < 0.2;
        const result = await runFaultCase(environment, faultCase, { gitHubIsDead });
        results.set(faultCase, result);
        const problems = listFaultCaseProblems(environment, faultCase, result);
        claims.figure({ kind: 'requests', sent: result.sent, lost: result.lost });
        claims.claim(
          formatFaultCaseName(faultCase),
          problems.length === 0,
          problems.length === 0 ? formatFaultTableCell(result) : problems,
        );
        if (problems.length > 0) printFailureDiagnostics(faultCase, result);
        return { isClean: problems.length === 0 };
      },
    );
    console.log(`\n${formatFaultTable(buildFaultTableRows(results))}\n`);
  },
};
