import type { ActionRun, Inputs } from '../../harness/action.ts';
import { collectionOf, kindName } from '../../harness/kinds.ts';
import type { Path } from '../../harness/kube.ts';
import { imageOf } from '../../harness/objects.ts';
import { KINDS, type Snapshot, snapshot } from '../../harness/remains.ts';
import { type Context, openShop, releaseInputs, type Shop } from '../../harness/shop.ts';
import { type RouterCase, STABLE } from './case.ts';
import { followSplits, type Journal } from './journal.ts';
import { type Player, startPlayer } from './player.ts';

/** A router case's shop, with its objects as they were before the release. */
export interface Opened {
  /** The router case that the shop belongs to. */
  readonly one: RouterCase;
  readonly shop: Shop;
  readonly before: Snapshot;
}

/** Returns the kinds of the case's objects, and the kinds that a release may change. */
export const kindsOf = (
  { objects, watched }: RouterCase,
  namespace: string,
): Readonly<Record<string, (namespace: string) => Path>> => {
  const names = [...objects(namespace).map(kindName), ...watched];
  return { ...KINDS, ...Object.fromEntries(names.map((name) => [name, (ns: string) => collectionOf(name, ns)])) };
};

export const before = (context: Context, routerCase: RouterCase, shop: Shop): Promise<Snapshot> =>
  snapshot(context.kube, shop, kindsOf(routerCase, shop.namespace));

/** Creates the case's objects with strict field validation. */
export const openIn = (context: Context, routerCase: RouterCase, namespace: string): Promise<Shop> =>
  openShop(context, namespace, routerCase.objects(namespace), { validation: 'Strict' });

export const inputsOf = (routerCase: RouterCase, shop: Shop, version: string): Inputs => ({
  ...releaseInputs(shop, imageOf(STABLE, version), STABLE),
  route: routerCase.route,
  ...routerCase.inputs,
});

/** If a release was not promoted, its case skips the remaining assertions. */
export const isPromoted = ({ outputs }: ActionRun): boolean => outputs['status'] === 'promoted';

/**
 * Calls `run` while the splits are recorded. If the router's controller does not run on the stack, a mock writes its
 * statuses meanwhile.
 */
export const beside = async <T>(
  context: Context,
  routerCase: RouterCase,
  namespace: string,
  run: (journal: Journal, mockController: Player) => Promise<T>,
): Promise<T> => {
  const mockController = await startPlayer(context.kube, routerCase, namespace);
  const journal = await followSplits(context.kube, routerCase, namespace);
  try {
    return await run(journal, mockController);
  } finally {
    journal.stop();
    mockController.stop();
  }
};
