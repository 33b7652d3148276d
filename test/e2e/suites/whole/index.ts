// Tests the edge cases of releases with `helm` and `apply`, using the real Helm 3, Helm 4 and kubectl.
import fs from 'node:fs';
import type { SuiteContext } from '../../harness/shop.ts';
import type { E2eSuite } from '../../harness/suite.ts';
import { type HelmCase, type HelmMajor, openHelmApp } from './app.ts';
import { DATA_SAFETY_CASES } from './data.ts';
import { DELETED_CLAIM_CASES } from './deleted-claims.ts';
import { FAILED_UPGRADE_CASE } from './failed-upgrade.ts';
import { HELM_PLAN_CASES } from './plans.ts';
import { SECRET_LEAK_CASES } from './secrets.ts';
import { TEAM_HELM_CASES } from './team-helm.ts';
import { TWIN_CASES } from './twin/index.ts';

const HELM_CASES: readonly HelmCase[] = [
  ...TWIN_CASES,
  ...DATA_SAFETY_CASES,
  ...DELETED_CLAIM_CASES,
  ...TEAM_HELM_CASES,
  FAILED_UPGRADE_CASE,
  ...HELM_PLAN_CASES,
  ...SECRET_LEAK_CASES,
];
const MAX_CONCURRENT_CASES = 4;

const listHelmVersionsToTest = ({ full, only }: SuiteContext, testCase: HelmCase): readonly HelmMajor[] => {
  if (only.length > 0 && !only.includes(testCase.name)) return [];
  if (!full && only.length === 0) return testCase.short;
  return testCase.only === undefined ? [3, 4] : [testCase.only];
};

const runHelmCase = async (context: SuiteContext, { name, play }: HelmCase, major: HelmMajor): Promise<void> => {
  try {
    const app = await openHelmApp(context, name, major);
    await play(app).finally(() => fs.rmSync(app.folder, { recursive: true, force: true }));
    await context.stack.kubectl(['delete', 'namespace', app.namespace, '--wait=false']);
  } catch (error) {
    context.claims.claim(`${name}, Helm ${major}: the case finishes without an exception`, false, String(error));
  }
};

export const wholeReleaseSuite: E2eSuite = {
  name: 'whole',
  title:
    '`helm` and `apply` never delete data, write during a plan or leak secrets, and plain Helm still works afterwards',
  runsAlone: true,
  needsHelm: true,
  run: async (context) => {
    const queue = HELM_CASES.flatMap((testCase) =>
      listHelmVersionsToTest(context, testCase).map((major) => ({ testCase, major })),
    );
    const runWorker = async (): Promise<void> => {
      for (let next = queue.shift(); next !== undefined; next = queue.shift())
        await runHelmCase(context, next.testCase, next.major);
    };
    await Promise.all(Array.from({ length: MAX_CONCURRENT_CASES }, runWorker));
  },
};
