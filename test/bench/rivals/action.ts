import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { BUNDLE, formatLogTail, startAction } from '../../e2e/harness/action.ts';
import { buildHttpService, buildImageRef } from '../../e2e/harness/objects.ts';
import { readReadmeMetrics } from '../../e2e/harness/readme.ts';
import { deployShop, issueAccountKubeconfig, type SuiteContext } from '../../e2e/harness/shop.ts';
import { APP_NAME, buildStableDeployment, buildVirtualService } from './app.ts';
import type { Contender } from './contender.ts';

/** Unlike its rivals, the action reads stable's metrics from before the release. */
const HISTORY_MS = 120_000;

/** Runs `init` as a cluster admin, and applies the RBAC file that it writes. */
const applyRbacOfInit = async ({ stack }: SuiteContext, namespace: string): Promise<void> => {
  const folder = join(stack.folders.run, namespace);
  fs.mkdirSync(folder);
  const env = { PATH: process.env['PATH'], HOME: folder, KUBECONFIG: stack.kubeconfig };
  const cli = join(BUNDLE, '../cli/index.js');
  await promisify(execFile)(process.execPath, [cli, 'init', '-n', namespace], { cwd: folder, env });
  await stack.kubectl(['apply', '-f', join(folder, '.github/canary-rbac.yml')]);
};

/** The step has the README's inputs. Its `weights` and `interval` are the defaults. */
const createActionContender = (key: string, name: string, metrics: string): Contender => ({
  key,
  name,
  install: async (context, namespace) => {
    await deployShop(context, namespace, [
      buildStableDeployment(namespace),
      buildHttpService(namespace, APP_NAME),
      buildVirtualService(namespace, { [APP_NAME]: 100 }),
    ]);
  },
  prepare: async (context, namespace) => {
    await sleep(HISTORY_MS);
    await applyRbacOfInit(context, namespace);
  },
  release: async (context, namespace, tag) => {
    const inputs = {
      kubeconfig: await issueAccountKubeconfig(context, namespace, 'canary-rollout'),
      namespace,
      deployment: APP_NAME,
      image: buildImageRef(APP_NAME, tag),
      prometheus: 'service://monitoring/prometheus:9090',
      metrics,
    };
    const run = await startAction(inputs, context.github.url).done;
    fs.writeFileSync(join(context.stack.folders.run, `${namespace}.log`), `${run.log}\n${run.summary}`);
    const { status, reason = '' } = run.outputs;
    if (status === 'promoted' || status === 'rolled-back') return { verdict: status, reason };
    return { verdict: 'no verdict', reason: `${status}: ${reason || formatLogTail(run)}` };
  },
});

export const ACTION_CONTENDERS: readonly Contender[] = [
  createActionContender('preset', 'Canary Rollout, preset', readReadmeMetrics('preset:')),
  createActionContender('queries', 'Canary Rollout, queries', readReadmeMetrics('query:')),
];
