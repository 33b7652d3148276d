import { deleteCostlyObjects } from '../../harness/abandon.ts';
import type { SuiteAssertions } from '../../harness/claims.ts';
import { isLeftOutOnOldest } from '../../harness/features.ts';
import { createSemaphore } from '../../harness/semaphore.ts';
import type { SuiteContext } from '../../harness/shop.ts';
import type { E2eSuite } from '../../harness/suite.ts';
import { formatAlignedTable } from '../../harness/table.ts';
import { autoscalingCases } from './autoscaling.ts';
import type { ClusterCase, ClusterCaseContext, ClusterCaseOutcome } from './case.ts';
import { cloudAccessCases } from './cloud-access.ts';
import { consulClusterCases } from './consul.ts';
import { controllerCases } from './controllers.ts';
import { installCommonCrds, STUBBED_KINDS_NOTE } from './crds.ts';
import { gitopsClusterCases } from './gitops.ts';
import { manifestClusterCases } from './manifest.ts';
import { monitorCases } from './monitors.ts';
import { multipleRejectionCases } from './multiple-rejections.ts';
import { neighbourCases } from './neighbours.ts';
import { pairCases } from './pair.ts';
import { bypassAndCapacityCases } from './paths.ts';
import { policyCases } from './policies.ts';
import { sameSelectorCases } from './same-selectors.ts';
import { unreadablePolicyCases } from './unread.ts';
import { workloadCases } from './workload.ts';

const CASES: readonly ClusterCase[] = [
  ...multipleRejectionCases,
  ...manifestClusterCases,
  ...autoscalingCases,
  ...policyCases,
  ...cloudAccessCases,
  ...monitorCases,
  ...consulClusterCases,
  ...workloadCases,
  ...gitopsClusterCases,
  ...controllerCases,
  ...pairCases,
  ...sameSelectorCases,
  ...bypassAndCapacityCases,
  ...neighbourCases,
  ...unreadablePolicyCases,
];

/** The number of releases that run under load at the same time. */
const MAX_RELEASES_UNDER_LOAD = 2;
/**
 * The number of cases that may run in addition to those under load. A rejection needs no traffic, and is one short
 * process.
 */
const EXTRA_WORKERS = 2;

const TABLE_HEADER = ['check', 'cluster setup', "action's behaviour", 'outcome', 'override tried'];

/** Prefixes each assertion with the case's name, and counts those that fail. */
const createCaseAssertions = (
  claims: SuiteAssertions,
  name: string,
): { readonly own: SuiteAssertions; readonly failed: () => number } => {
  let failed = 0;
  const caseClaims: SuiteAssertions = {
    ...claims,
    claim: (label, holds, measured) => {
      if (!holds) failed += 1;
      claims.claim(`${name}: ${label}`, holds, measured);
    },
    note: (label, measured) => claims.note(`${name}: ${label}`, measured),
  };
  return { own: caseClaims, failed: () => failed };
};

const UNFINISHED_OUTCOME: ClusterCaseOutcome = { behaviour: '', outcome: 'did not finish', override: '' };

const runClusterCase = async (
  context: Omit<ClusterCaseContext, 'namespace'>,
  { check, name, description, run }: ClusterCase,
): Promise<readonly string[]> => {
  const { own: caseClaims, failed } = createCaseAssertions(context.claims, name);
  const namespace = `clusters-${name}`;
  const outcome = await run({ ...context, claims: caseClaims, namespace }).catch((error: unknown) => {
    caseClaims.claim(
      'the case finishes without an exception',
      false,
      error instanceof Error ? `${error.stack}` : String(error),
    );
    return UNFINISHED_OUTCOME;
  });
  await deleteCostlyObjects(context, namespace);
  const failures = failed() === 0 ? '' : `, ${failed()} ASSERTIONS FAILED`;
  return [check, description, outcome.behaviour, `${outcome.outcome}${failures}`, outcome.override];
};

const selectCases = ({ full, only, claims }: SuiteContext): readonly ClusterCase[] =>
  CASES.filter((clusterCase) =>
    only.length > 0 ? only.includes(clusterCase.name) : full || clusterCase.isShort === true,
  ).filter(({ name, needs }) => needs === undefined || !isLeftOutOnOldest(claims, name, needs));

const runCasesConcurrently = async (
  context: SuiteContext,
  cases: readonly ClusterCase[],
): Promise<readonly (readonly string[])[]> => {
  const gate = createSemaphore(MAX_RELEASES_UNDER_LOAD);
  const waiting = cases.map((clusterCase, index) => ({ one: clusterCase, turn: index }));
  const rows: (readonly string[])[] = [];
  const runWorker = async (): Promise<void> => {
    for (let next = waiting.shift(); next; next = waiting.shift())
      rows[next.turn] = await runClusterCase({ ...context, gate }, next.one);
  };
  await Promise.all(Array.from({ length: MAX_RELEASES_UNDER_LOAD + EXTRA_WORKERS }, runWorker));
  return rows;
};

export const clustersSuite: E2eSuite = {
  name: 'clusters',
  title:
    'pre-flight either rejects each common cluster setup before the first write, or releases without losing requests',
  runsAlone: 'full',
  releases: MAX_RELEASES_UNDER_LOAD,
  components: ['meshes', 'envoygatewaycrds'],
  run: async (context) => {
    const { claims, only } = context;
    const unknownNames = only.filter((name) => !CASES.some((clusterCase) => clusterCase.name === name));
    claims.claim(
      'every name in --only is a known case',
      unknownNames.length === 0,
      unknownNames.length === 0 ? 'yes' : unknownNames,
    );
    const names = CASES.map(({ name }) => name);
    claims.claim('case names are unique', new Set(names).size === names.length, `${names.length} cases`);
    await installCommonCrds(context);
    const rows = await runCasesConcurrently(context, selectCases(context));
    claims.print(`\n${formatAlignedTable([TABLE_HEADER, ...rows])}\n\n${STUBBED_KINDS_NOTE}\n`);
  },
};
