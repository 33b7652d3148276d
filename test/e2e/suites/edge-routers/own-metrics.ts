import type { ActionRun } from '../../harness/action.ts';
import { expectRunStatus, runActionOnStack } from '../../harness/case.ts';
import { NEW_VERSION } from '../../harness/interrupted.ts';
import { getArrayAtPath, getStringAtPath, type KubeObject } from '../../harness/json.ts';
import { buildAppDeployment } from '../../harness/objects.ts';
import { buildPresetMetricsInput } from '../../harness/presets.ts';
import type { SuiteContext } from '../../harness/shop.ts';
import { type RouterCase, type RouterDataPlane, STABLE_NAME } from '../routers/case.ts';
import type { OpenedRouterCase } from '../routers/open.ts';
import { buildDataPlaneInputs, startDataPlaneTraffic } from '../routers/plane.ts';
import type { EdgeRouter } from './routers.ts';

export type CaseWithPlane = RouterCase & { readonly plane: RouterDataPlane };

const isStable = ({ kind, metadata }: KubeObject): boolean => kind === 'Deployment' && metadata.name === STABLE_NAME;

/** Takes the app's metrics away, so that `preset: auto` can find only the router's. */
export const useRouterMetrics = (routerCase: CaseWithPlane, { series }: EdgeRouter): CaseWithPlane => ({
  ...routerCase,
  objects: (namespace) => [
    buildAppDeployment({ namespace, name: STABLE_NAME, version: '1.0', podAnnotations: { 'farm/metrics': 'false' } }),
    ...routerCase.objects(namespace).filter((object) => !isStable(object)),
  ],
  plane: { ...routerCase.plane, metrics: buildPresetMetricsInput('auto'), series },
});

/** Asserts that `auto` selected the preset, and returns the text for the table. */
export const expectPresetSelected = ({ claims }: SuiteContext, { result }: ActionRun, preset: string): string => {
  const finding = getArrayAtPath(result, 'findings').find(
    (candidate) => getStringAtPath(candidate, 'rule') === 'preset-auto-selected',
  );
  const message = getStringAtPath(finding, 'message');
  const isSelected = message.includes(`\`${preset}\``);
  claims.claim(`\`auto\` selects the preset ${preset}`, isSelected, message);
  return isSelected ? preset : `not ${preset}`;
};

/** A release must not start if no preset can tell the canary from stable in the router's metrics. */
export const runReleaseWithoutPreset = async (
  context: SuiteContext,
  opened: OpenedRouterCase,
  plane: RouterDataPlane,
): Promise<ActionRun> => {
  const traffic = await startDataPlaneTraffic(context, plane, opened.shop.namespace);
  const run = await runActionOnStack(context, buildDataPlaneInputs(opened, plane, NEW_VERSION));
  await traffic.end();
  expectRunStatus(context, run, 'rejected', 'metric-not-found', 1);
  return run;
};
