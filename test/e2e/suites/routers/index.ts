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

/** Releases under load at a time. */
const LOADED = 2;
/** Cases without users beside them: they wait more than they work. */
const UNLOADED = { full: 8, short: 2 } as const;

interface Page {
  failed: number;
  readonly figures: Figure[];
}

/** Claims under the name of a case, and what came of them. */
const pageOf = (claims: Claims, name: string): { readonly own: Claims; readonly page: Page } => {
  const page: Page = { failed: 0, figures: [] };
  const own: Claims = {
    ...claims,
    claim: (what, holds, measured) => {
      if (!holds) page.failed += 1;
      claims.claim(`${name}: ${what}`, holds, measured);
    },
    note: (what, measured) => claims.note(`${name}: ${what}`, measured),
    figure: (figure) => {
      page.figures.push(figure);
      claims.figure(figure);
    },
  };
  return { own, page };
};

/** Whatever was asked for by name is released, in the short form too. */
const isReleased = ({ full, only }: Context, { short }: RouterCase): boolean =>
  full || only.length > 0 || short === 'released';

const tried = (context: Context, one: RouterCase, namespace: string): Promise<ActionRun> => {
  if (one.isPlanned === true || !isReleased(context, one)) return plannedCase(context, one, namespace);
  return one.plane === undefined ? schemaCase(context, one, namespace) : planeCase(context, one, one.plane, namespace);
};

const runCase = async (context: Context, one: RouterCase): Promise<Found> => {
  const { own, page } = pageOf(context.claims, one.name);
  const namespace = `routers-${one.name}`;
  const inside = { ...context, claims: own };
  const started = Date.now();
  const run = await tried(inside, one, namespace).catch((error: unknown): ActionRun | null => {
    own.claim('it runs to its end', false, error instanceof Error ? `${error.stack}` : String(error));
    return null;
  });
  own.note('took', `${((Date.now() - started) / 1000).toFixed(1)} s`);
  await abandon(
    context,
    namespace,
    one.watched.filter((kind) => kind !== 'EndpointSlice'),
  );
  const { failed, figures } = page;
  return {
    rungs: rungsOf(run?.result),
    isPlayed: one.plays !== undefined,
    hasUsers: one.plane !== undefined && isReleased(context, one),
    figures,
    failed,
  };
};

const runAll = async (context: Context, cases: readonly RouterCase[]): Promise<ReadonlyMap<string, Found>> => {
  const gates = { loaded: createGate(LOADED), unloaded: createGate(UNLOADED[context.full ? 'full' : 'short']) };
  const found = new Map<string, Found>();
  const gated = async (gate: Gate, one: RouterCase): Promise<void> => {
    const leave = await gate.enter();
    try {
      found.set(one.name, await runCase(context, one));
    } finally {
      leave();
    }
  };
  const isLoaded = (one: RouterCase): boolean => one.plane !== undefined && isReleased(context, one);
  await Promise.all(cases.map((one) => gated(isLoaded(one) ? gates.loaded : gates.unloaded, one)));
  return found;
};

const claimRows = ({ claims, only }: Context): void => {
  const names = CASES.map(({ name }) => name);
  const unknown = only.filter((name) => !names.includes(name));
  claims.claim('every case asked for is known', unknown.length === 0, unknown.length === 0 ? 'yes' : unknown);
  const rows = ROWS.map(({ name }) => name);
  const odd = [...names, ...rows].filter((name) => !names.includes(name) || !rows.includes(name));
  const planes = ROWS.filter(
    ({ name, plane }) => (plane === null) !== (CASES.find((one) => one.name === name)?.plane === undefined),
  );
  const wrong = [...odd, ...planes.map(({ name }) => name)];
  claims.claim(
    'every row has its case, and every case its row',
    wrong.length === 0,
    wrong.length === 0 ? `${rows.length} rows` : wrong,
  );
};

export const routers: Suite = {
  name: 'routers',
  title: 'every router: by its real schema, and through a real data plane where one runs here',
  alone: 'full',
  releases: LOADED,
  components: ['meshes', 'routers'],
  run: async (context) => {
    const { claims, full, only, stack } = context;
    claimRows(context);
    const cases = CASES.filter(({ name, short }) =>
      only.length > 0 ? only.includes(name) : full || short !== undefined,
    );
    await defineRoutes(context);
    await startPlanes(
      context,
      cases.flatMap(({ plane }) => plane ?? []),
    );
    const found = await runAll(context, cases);
    const chosen = ROWS.filter(({ name }) => found.has(name)).map(({ router }) => router);
    const conformance = full ? await conformanceOf(stack.folders.run, chosen) : new Map<string, string>();
    const missing = full ? chosen.filter((router) => !conformance.get(router)?.startsWith('passed')) : [];
    if (full)
      claims.claim('every router passes the conformance suite', missing.length === 0, [...conformance].join('; '));
    claims.print(`\n${routersTable(ROWS, found, conformance)}\n`);
  },
};
