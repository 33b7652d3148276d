// Whole releases at their edges, with the real Helm 3 and 4 and kubectl.
import fs from 'node:fs';
import type { Context } from '../../harness/shop.ts';
import type { Suite } from '../../harness/suite.ts';
import { type Case, type HelmMajor, openApp } from './app.ts';
import { DATA_CASES } from './data.ts';
import { PLAN_CASES } from './plans.ts';
import { SECRET_CASES } from './secrets.ts';
import { TEAM_HELM_CASES } from './team-helm.ts';

const CASES: readonly Case[] = [...DATA_CASES, ...TEAM_HELM_CASES, ...PLAN_CASES, ...SECRET_CASES];
const AT_ONCE = 4;

const listVersions = ({ full, only }: Context, testCase: Case): readonly HelmMajor[] => {
  if (only.length > 0 && !only.includes(testCase.name)) return [];
  if (!full && only.length === 0) return testCase.short;
  return testCase.only === undefined ? [3, 4] : [testCase.only];
};

const playCase = async (context: Context, { name, play }: Case, major: HelmMajor): Promise<void> => {
  try {
    const app = await openApp(context, name, major);
    await play(app).finally(() => fs.rmSync(app.folder, { recursive: true, force: true }));
    await context.stack.kubectl(['delete', 'namespace', app.namespace, '--wait=false']);
  } catch (error) {
    context.claims.claim(`${name}, Helm ${major}: it runs to its end`, false, String(error));
  }
};

export const whole: Suite = {
  name: 'whole',
  title: '`helm` and `apply` delete no data, write nothing in a plan, show no secret, and leave Helm working',
  alone: true,
  needsHelm: true,
  run: async (context) => {
    const waiting = CASES.flatMap((testCase) => listVersions(context, testCase).map((major) => ({ testCase, major })));
    const work = async (): Promise<void> => {
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift())
        await playCase(context, next.testCase, next.major);
    };
    await Promise.all(Array.from({ length: AT_ONCE }, work));
  },
};
