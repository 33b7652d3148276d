import type { SuiteContext } from '../../harness/shop.ts';
import { UNOFFICIAL_CRDS } from '../../schemas/index.ts';
import { waitForCrds } from '../../stack/established.ts';
import { isStackRouterName, STACK_ROUTERS } from '../../stack/routers/index.ts';
import { getManifestsFolder } from '../../stack/settings.ts';
import type { RouterDataPlane } from './case.ts';

/** The folders into which build.sh copies the official CRDs. */
const OFFICIAL_CRD_FOLDERS = ['istio', 'contour', 'knative', 'smi', 'apisix', 'openshift', 'emissary', 'f5', 'skipper'];

/** Installs the CRDs of all routers, with strict schemas. Resolves when the API server serves all of them. */
export const installRouterCrds = async (context: SuiteContext): Promise<void> => {
  const { kubectl } = context.stack;
  const files = OFFICIAL_CRD_FOLDERS.flatMap((name) => ['-f', getManifestsFolder(name)]);
  await kubectl(['apply', '--server-side', ...files]);
  const unofficialCrdList = { apiVersion: 'v1', kind: 'List', items: UNOFFICIAL_CRDS };
  await kubectl(['apply', '--server-side', '-f', '-'], JSON.stringify(unofficialCrdList));
  await waitForCrds(kubectl);
};

/** Starts the routers that the cases need. Traefik is always running. */
export const startDataPlanes = async ({ stack }: SuiteContext, planes: readonly RouterDataPlane[]): Promise<void> => {
  const names = planes.map(({ needs }) => needs).filter(isStackRouterName);
  await Promise.all(names.map((name) => STACK_ROUTERS[name].start(stack)));
};
