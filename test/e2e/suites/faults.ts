import { CASES, type FaultCase, nameOf, runCase, wrongIn } from '../faults/cases.ts';
import { inLanes } from '../faults/lanes.ts';
import type { Moment } from '../faults/moments.ts';
import { openStackWorld } from '../faults/stack-world.ts';
import { cellOf, faultTable, type Row } from '../faults/table.ts';
import { dossierOf, type Tried } from '../faults/trial.ts';
import type { Context } from '../harness/shop.ts';
import { someOf } from '../harness/some-of.ts';
import type { Suite } from '../harness/suite.ts';
import { randomOf } from '../stack/random.ts';

/** If set, only the cases whose name contains this text run, such as `api 422 while`. */
const CASE_FILTER = process.env['CANARY_FAULT'] ?? '';

const buildFaultTableRows = (results: ReadonlyMap<FaultCase, Tried>): readonly Row[] => {
  const rows = new Map<string, Map<Moment, string>>();
  for (const faultCase of CASES) {
    const result = results.get(faultCase);
    if (result === undefined) continue;
    const name = `${faultCase.side} ${faultCase.fault.name}`;
    const cells = rows.get(name) ?? new Map<Moment, string>();
    rows.set(name, cells.set(faultCase.moment, cellOf(result)));
  }
  return [...rows].map(([name, cells]) => ({ name, cells }));
};

/** More concurrent cases would starve two cores, and then no component responds in time. */
const CONCURRENT_CASES = { full: 9, short: 6 } as const;
const SHORT_FORM_CASE_COUNT = 6;

const selectFaultCases = ({ seed, full }: Context): readonly FaultCase[] => {
  if (CASE_FILTER !== '') return CASES.filter((faultCase) => nameOf(faultCase).includes(CASE_FILTER));
  return full ? CASES : someOf(CASES, SHORT_FORM_CASE_COUNT, 'faults', seed);
};

const printFailureDiagnostics = (faultCase: FaultCase, result: Tried): void => {
  console.log(dossierOf(result));
  console.log(`      this one alone: CANARY_FAULT="${nameOf(faultCase)}" npm run e2e -- faults`);
};

export const faults: Suite = {
  name: 'faults',
  title: 'an API server or a metrics store in trouble, at each moment of a rollout: users lose nothing',
  alone: 'full',
  releases: 4,
  run: async (context) => {
    const { claims, full, seed } = context;
    const results = new Map<FaultCase, Tried>();
    await inLanes(
      selectFaultCases(context),
      full ? CONCURRENT_CASES.full : CONCURRENT_CASES.short,
      (name) => openStackWorld(context, `faults-${name}`),
      async (environment, faultCase) => {
        // GitHub is not under test here, so it is down in a random fifth of the cases.
        const gitHubIsDead = randomOf('faults', seed, faultCase.number)() < 0.2;
        const result = await runCase(environment, faultCase, { gitHubIsDead });
        results.set(faultCase, result);
        const problems = wrongIn(environment, faultCase, result);
        claims.figure({ kind: 'requests', sent: result.sent, lost: result.lost });
        claims.claim(nameOf(faultCase), problems.length === 0, problems.length === 0 ? cellOf(result) : problems);
        if (problems.length > 0) printFailureDiagnostics(faultCase, result);
        return { isClean: problems.length === 0 };
      },
    );
    console.log(`\n${faultTable(buildFaultTableRows(results))}\n`);
  },
};
