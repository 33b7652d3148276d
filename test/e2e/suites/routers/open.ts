import type { ActionInputs, ActionRun } from '../../harness/action.ts';
import { getCollectionPath, getQualifiedKindName } from '../../harness/kinds.ts';
import type { ApiPath } from '../../harness/kube.ts';
import { type NamespaceSnapshot, SNAPSHOT_KINDS, takeNamespaceSnapshot } from '../../harness/leftovers.ts';
import { buildImageRef } from '../../harness/objects.ts';
import { buildShortReleaseInputs, deployShop, type E2eShop, type SuiteContext } from '../../harness/shop.ts';
import { type RouterCase, STABLE_NAME } from './case.ts';
import { type SplitJournal, watchRouterSplits } from './journal.ts';
import { type MockRouterController, startMockRouterController } from './mock-controller.ts';

/** A router case's shop, with its objects as they were before the release. */
export interface OpenedRouterCase {
  /** The router case that the shop belongs to. */
  readonly routerCase: RouterCase;
  readonly shop: E2eShop;
  readonly before: NamespaceSnapshot;
}

/** Returns the kinds of the case's objects, and the kinds that a release may change. */
export const getRouterCaseKinds = (
  { objects, watched }: RouterCase,
  namespace: string,
): Readonly<Record<string, (namespace: string) => ApiPath>> => {
  const names = [...objects(namespace).map(getQualifiedKindName), ...watched];
  return {
    ...SNAPSHOT_KINDS,
    ...Object.fromEntries(names.map((name) => [name, (ns: string) => getCollectionPath(name, ns)])),
  };
};

export const snapshotRouterCase = (
  context: SuiteContext,
  routerCase: RouterCase,
  shop: E2eShop,
): Promise<NamespaceSnapshot> =>
  takeNamespaceSnapshot(context.kube, shop, getRouterCaseKinds(routerCase, shop.namespace));

/** Creates the case's objects with strict field validation. */
export const deployRouterCase = (context: SuiteContext, routerCase: RouterCase, namespace: string): Promise<E2eShop> =>
  deployShop(context, namespace, routerCase.objects(namespace), { validation: 'Strict' });

export const buildRouterCaseInputs = (routerCase: RouterCase, shop: E2eShop, version: string): ActionInputs => ({
  ...buildShortReleaseInputs(shop, buildImageRef(STABLE_NAME, version), STABLE_NAME),
  route: routerCase.route,
  ...routerCase.inputs,
});

/** If a release was not promoted, its case skips the remaining assertions. */
export const isRunPromoted = ({ outputs }: ActionRun): boolean => outputs['status'] === 'promoted';

/**
 * Calls `run` while the splits are recorded. If the router's controller does not run on the stack, a mock writes its
 * statuses meanwhile.
 */
export const runWithSplitJournal = async <T>(
  context: SuiteContext,
  routerCase: RouterCase,
  namespace: string,
  run: (journal: SplitJournal, mockController: MockRouterController) => Promise<T>,
): Promise<T> => {
  const mockController = await startMockRouterController(context.kube, routerCase, namespace);
  const journal = await watchRouterSplits(context.kube, routerCase, namespace);
  try {
    return await run(journal, mockController);
  } finally {
    journal.stop();
    mockController.stop();
  }
};
