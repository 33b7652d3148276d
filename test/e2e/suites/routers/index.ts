import { abandon } from '../../harness/abandon.ts';
import type { ActionRun } from '../../harness/action.ts';
import type { Claims, Figure } from '../../harness/claims.ts';
import { createGate, type Gate } from '../../harness/gate.ts';
import type { Context } from '../../harness/shop.ts';
import type { Suite } from '../../harness/suite.ts';
import type { RouterCase } from './case.ts';
import { CASES } from './cases/index.ts';
import { conformanceOf } from './conformance.ts';
import { defineRoutes, startPlanes } from './definitions.ts';
import { planeCase } from './plane.ts';
import { ROWS } from './rows.ts';
import { plannedCase, schemaCase } from './schema.ts';
import { type Found, routersTable, rungsOf } from './table.ts';

/** The number of releases that run under load at the same time. */
const MAX_RELEASES_UNDER_LOAD = 2;
/**
 * The number of cases without traffic that run in addition to those under load. They spend most of their time waiting.
 */
const MAX_CASES_WITHOUT_LOAD = { full: 8, short: 2 } as const;

interface CaseTally {
  failed: number;
  readonly figures: Figure[];
}

/** Prefixes each assertion with the case's name, and collects the case's failures and measurements. */
const createCaseAssertions = (claims: Claims, name: string): { readonly own: Claims; readonly page: CaseTally } => {
  const tally: CaseTally = { failed: 0, figures: [] };
  const caseClaims: Claims = {
    ...claims,
    claim: (label, holds, measured) => {
      if (!holds) tally.failed += 1;
      claims.claim(`${name}: ${label}`, holds, measured);
    },
    note: (label, measured) => claims.note(`${name}: ${label}`, measured),
    figure: (figure) => {
      tally.figures.push(figure);
      claims.figure(figure);
    },
  };
  return { own: caseClaims, page: tally };
};

/** A case that `--only` names is released, even in the short form. */
const shouldReleaseCase = ({ full, only }: Context, { short }: RouterCase): boolean =>
  full || only.length > 0 || short === 'released';

const planOrReleaseCase = (context: Context, routerCase: RouterCase, namespace: string): Promise<ActionRun> => {
  if (routerCase.isPlanned === true || !shouldReleaseCase(context, routerCase))
    return plannedCase(context, routerCase, namespace);
  return routerCase.plane === undefined
    ? schemaCase(context, routerCase, namespace)
    : planeCase(context, routerCase, routerCase.plane, namespace);
};

const runRouterCase = async (context: Context, routerCase: RouterCase): Promise<Found> => {
  const { own: caseClaims, page: tally } = createCaseAssertions(context.claims, routerCase.name);
  const namespace = `routers-${routerCase.name}`;
  const caseContext = { ...context, claims: caseClaims };
  const startedAt = Date.now();
  const run = await planOrReleaseCase(caseContext, routerCase, namespace).catch((error: unknown): ActionRun | null => {
    caseClaims.claim('it runs to its end', false, error instanceof Error ? `${error.stack}` : String(error));
    return null;
  });
  caseClaims.note('took', `${((Date.now() - startedAt) / 1000).toFixed(1)} s`);
  await abandon(
    context,
    namespace,
    routerCase.watched.filter((kind) => kind !== 'EndpointSlice'),
  );
  const { failed, figures } = tally;
  return {
    rungs: rungsOf(run?.result),
    isPlayed: routerCase.plays !== undefined,
    hasUsers: routerCase.plane !== undefined && shouldReleaseCase(context, routerCase),
    figures,
    failed,
  };
};

const runAllRouterCases = async (
  context: Context,
  cases: readonly RouterCase[],
): Promise<ReadonlyMap<string, Found>> => {
  const gates = {
    loaded: createGate(MAX_RELEASES_UNDER_LOAD),
    unloaded: createGate(MAX_CASES_WITHOUT_LOAD[context.full ? 'full' : 'short']),
  };
  const results = new Map<string, Found>();
  const runWhenAdmitted = async (gate: Gate, routerCase: RouterCase): Promise<void> => {
    const freeSlot = await gate.enter();
    try {
      results.set(routerCase.name, await runRouterCase(context, routerCase));
    } finally {
      freeSlot();
    }
  };
  const isLoaded = (routerCase: RouterCase): boolean =>
    routerCase.plane !== undefined && shouldReleaseCase(context, routerCase);
  await Promise.all(
    cases.map((routerCase) => runWhenAdmitted(isLoaded(routerCase) ? gates.loaded : gates.unloaded, routerCase)),
  );
  return results;
};

const expectRowsMatchCases = ({ claims, only }: Context): void => {
  const names = CASES.map(({ name }) => name);
  const unknown = only.filter((name) => !names.includes(name));
  claims.claim('every case asked for is known', unknown.length === 0, unknown.length === 0 ? 'yes' : unknown);
  const rows = ROWS.map(({ name }) => name);
  const unmatchedNames = [...names, ...rows].filter((name) => !names.includes(name) || !rows.includes(name));
  const rowsWithWrongPlane = ROWS.filter(
    ({ name, plane }) =>
      (plane === null) !== (CASES.find((routerCase) => routerCase.name === name)?.plane === undefined),
  );
  const mismatches = [...unmatchedNames, ...rowsWithWrongPlane.map(({ name }) => name)];
  claims.claim(
    'every row has its case, and every case its row',
    mismatches.length === 0,
    mismatches.length === 0 ? `${rows.length} rows` : mismatches,
  );
};

export const routers: Suite = {
  name: 'routers',
  title: 'every router: by its real schema, and through a real data plane where one runs here',
  alone: 'full',
  releases: MAX_RELEASES_UNDER_LOAD,
  components: ['meshes', 'routers'],
  run: async (context) => {
    const { claims, full, only, stack } = context;
    expectRowsMatchCases(context);
    const cases = CASES.filter(({ name, short }) =>
      only.length > 0 ? only.includes(name) : full || short !== undefined,
    );
    await defineRoutes(context);
    await startPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    const results = await runAllRouterCases(context, cases);
    const testedRouters = ROWS.filter(({ name }) => results.has(name)).map(({ router }) => router);
    const conformance = full ? await conformanceOf(stack.folders.run, testedRouters) : new Map<string, string>();
    const failingRouters = full ? testedRouters.filter((router) => !conformance.get(router)?.startsWith('passed')) : [];
    if (full)
      claims.claim(
        'every router passes the conformance suite',
        failingRouters.length === 0,
        [...conformance].join('; '),
      );
    claims.print(`\n${routersTable(ROWS, results, conformance)}\n`);
  },
};
