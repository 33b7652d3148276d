import { abandon } from '../../harness/abandon.ts';
import type { Claims } from '../../harness/claims.ts';
import { createGate } from '../../harness/gate.ts';
import type { Context } from '../../harness/shop.ts';
import type { Suite } from '../../harness/suite.ts';
import { aligned } from '../../harness/table.ts';
import { cases as autoscaling } from './autoscaling.ts';
import { cases as beside } from './beside.ts';
import type { CheckCase, CheckContext, Outcome } from './case.ts';
import { cases as consul } from './consul.ts';
import { cases as controllers } from './controllers.ts';
import { DEFINED_HERE, defineKinds } from './crds.ts';
import { cases as gitops } from './gitops.ts';
import { cases as manifest } from './manifest.ts';
import { cases as monitors } from './monitors.ts';
import { cases as pair } from './pair.ts';
import { cases as paths } from './paths.ts';
import { cases as policies } from './policies.ts';
import { cases as sameSelectors } from './same-selectors.ts';
import { cases as together } from './together.ts';
import { cases as unread } from './unread.ts';
import { cases as workload } from './workload.ts';

const CASES: readonly CheckCase[] = [
  ...together,
  ...manifest,
  ...autoscaling,
  ...policies,
  ...monitors,
  ...consul,
  ...workload,
  ...gitops,
  ...controllers,
  ...pair,
  ...sameSelectors,
  ...paths,
  ...beside,
  ...unread,
];

/** The number of releases that run under load at the same time. */
const MAX_RELEASES_UNDER_LOAD = 2;
/**
 * The number of cases that may run in addition to those under load. A rejection needs no traffic, and is one short
 * process.
 */
const EXTRA_WORKERS = 2;

const TABLE_HEADER = ['check', 'what was in the cluster', 'what we do', 'outcome', 'override tried'];

/** Prefixes each assertion with the case's name, and counts those that fail. */
const createCaseAssertions = (
  claims: Claims,
  name: string,
): { readonly own: Claims; readonly failed: () => number } => {
  let failed = 0;
  const caseClaims: Claims = {
    ...claims,
    claim: (label, holds, measured) => {
      if (!holds) failed += 1;
      claims.claim(`${name}: ${label}`, holds, measured);
    },
    note: (label, measured) => claims.note(`${name}: ${label}`, measured),
  };
  return { own: caseClaims, failed: () => failed };
};

const UNFINISHED_OUTCOME: Outcome = { does: '', outcome: 'did not end', override: '' };

const runClusterCase = async (
  context: Omit<CheckContext, 'namespace'>,
  { check, name, what, run }: CheckCase,
): Promise<readonly string[]> => {
  const { own: caseClaims, failed } = createCaseAssertions(context.claims, name);
  const namespace = `clusters-${name}`;
  const outcome = await run({ ...context, claims: caseClaims, namespace }).catch((error: unknown) => {
    caseClaims.claim('it runs to its end', false, error instanceof Error ? `${error.stack}` : String(error));
    return UNFINISHED_OUTCOME;
  });
  await abandon(context, namespace);
  const failures = failed() === 0 ? '' : `, ${failed()} CLAIMS FAILED`;
  return [check, what, outcome.does, `${outcome.outcome}${failures}`, outcome.override];
};

const selectCases = ({ full, only }: Context): readonly CheckCase[] =>
  CASES.filter((clusterCase) =>
    only.length > 0 ? only.includes(clusterCase.name) : full || clusterCase.isShort === true,
  );

const runCasesConcurrently = async (
  context: Context,
  cases: readonly CheckCase[],
): Promise<readonly (readonly string[])[]> => {
  const gate = createGate(MAX_RELEASES_UNDER_LOAD);
  const waiting = cases.map((clusterCase, index) => ({ one: clusterCase, turn: index }));
  const rows: (readonly string[])[] = [];
  const runWorker = async (): Promise<void> => {
    for (let next = waiting.shift(); next; next = waiting.shift())
      rows[next.turn] = await runClusterCase({ ...context, gate }, next.one);
  };
  await Promise.all(Array.from({ length: MAX_RELEASES_UNDER_LOAD + EXTRA_WORKERS }, runWorker));
  return rows;
};

export const clusters: Suite = {
  name: 'clusters',
  title: 'what is usually in a cluster: each check refused before the first write, or handled without harm',
  alone: 'full',
  releases: MAX_RELEASES_UNDER_LOAD,
  components: ['meshes'],
  run: async (context) => {
    const { claims, only } = context;
    const unknownNames = only.filter((name) => !CASES.some((clusterCase) => clusterCase.name === name));
    claims.claim(
      'every case asked for is known',
      unknownNames.length === 0,
      unknownNames.length === 0 ? 'yes' : unknownNames,
    );
    const names = CASES.map(({ name }) => name);
    claims.claim('every case has a name of its own', new Set(names).size === names.length, `${names.length} cases`);
    await defineKinds(context);
    const rows = await runCasesConcurrently(context, selectCases(context));
    claims.print(`\n${aligned([TABLE_HEADER, ...rows])}\n\n${DEFINED_HERE}\n`);
  },
};
