// Syncs the chart of examples/in-cluster with Argo CD, with its default retries and without ignore rules.

import fs from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { RUNNER_NODE } from '../../harness/action.ts';
import { getArrayAtPath, getStringAtPath, type KubeObject } from '../../harness/json.ts';
import { apiPaths } from '../../harness/kube.ts';
import { issueAccountKubeconfig } from '../../harness/shop.ts';
import { expectNothingPruned, expectSelfHeal, expectStableTag, waitUntilDeployed } from './gitops.ts';
import { createApplication, MANIFESTS_FOLDER } from './sync.ts';
import { CLI, type ProgramResult, REPOSITORY_ROOT, runProgram, type Team } from './team.ts';
import { listActionWrites, SERVICE_ACCOUNT } from './workflow.ts';

const EXAMPLE = 'examples/in-cluster';

/**
 * Argo CD waits 10, 20, 40, 80 and 160 s before its five retries, and only some of them start the hook again. The case
 * does not wait for the last one.
 */
const HOOKS_OF_BAD_VERSION = 3;
const MAX_SYNC_MS = 8 * 60_000;

/** Does the kubelet's work for the hook's pods. The returned list gets the result of each one as it ends. */
const runHookPods = async (team: Team): Promise<ProgramResult[]> => {
  const { context, namespace, folder } = team;
  const env = { KUBECONFIG: join(folder, 'kubeconfig'), KUBERNETES_SERVICE_HOST: '127.0.0.1', TMPDIR: folder };
  fs.writeFileSync(env.KUBECONFIG, await issueAccountKubeconfig(context, namespace, SERVICE_ACCOUNT));
  const results: ProgramResult[] = [];
  const runPod = async (pod: KubeObject): Promise<void> => {
    const args = getArrayAtPath(pod, 'spec', 'containers', 0, 'args').map(String);
    // The CLI must keep working on the older Node.js of pipelines that were written for version 1.1.
    const result = await runProgram([RUNNER_NODE, CLI, ...args], folder, env);
    fs.appendFileSync(join(folder, `../logs/${namespace}.log`), result.stderr + result.stdout);
    results.push(result);
    const status = { phase: result.exitCode === 0 ? 'Succeeded' : 'Failed' };
    await context.kube.merge(`${apiPaths.pods(namespace)}/${pod.metadata.name}/status`, { status });
  };
  const started = new Set<string>();
  const stop = await context.kube.watch(apiPaths.pods(namespace), null, (pod) => {
    if (getStringAtPath(pod, 'spec', 'serviceAccountName') !== SERVICE_ACCOUNT) return;
    if (getStringAtPath(pod, 'status', 'phase') !== 'Running' || started.has(pod.metadata.name)) return;
    started.add(pod.metadata.name);
    runPod(pod).catch((error) => team.expect("the hook's pod gets its result", String(error), null));
  });
  team.onClose(stop);
  return results;
};

export const playArgoCdHook = async (team: Team): Promise<void> => {
  const { context, namespace } = team;
  await context.stack.kubectl(['apply', '-f', '-'], team.readDocument(`${EXAMPLE}/rbac.yaml`));
  const hooks = await runHookPods(team);
  fs.cpSync(join(REPOSITORY_ROOT, EXAMPLE, 'chart'), join(team.clone, MANIFESTS_FOLDER), { recursive: true });
  await team.push({
    [`${MANIFESTS_FOLDER}/values.yaml`]: team
      .readDocument(`${EXAMPLE}/chart/values.yaml`)
      .replace('skipAnalysis: false', 'skipAnalysis: true'),
    [`${MANIFESTS_FOLDER}/templates/web.yaml`]: team
      .readDocument(`${EXAMPLE}/chart/templates/web.yaml`)
      .replace('- name: web', '- { name: canary-gateway, namespace: default }')
      .replace('checkout.example.com', `${namespace}.example`),
  });
  const sync = await createApplication(team, 'main');
  await waitUntilDeployed(team, sync);
  team.expect('the hook of the first sync writes nothing', [hooks.length, listActionWrites(team, 0)], [1, []]);
  await expectSelfHeal(team);
  await team.startUsers();

  const { image, canary } = parse(team.readDocument(`${EXAMPLE}/chart/values.yaml`));
  const syncTag = async (tag: string, hookCount: number): Promise<string> => {
    const startedAt = Date.now();
    hooks.length = 0;
    const values = { image: { ...image, tag }, canary: { ...canary, weights: '20, 50', interval: '10s' } };
    await team.push({ [`${MANIFESTS_FOLDER}/values.yaml`]: stringify(values) });
    await context.kube.until(`the hooks of ${tag} to end`, async () => hooks.length >= hookCount, MAX_SYNC_MS);
    if (hooks.some(({ exitCode }) => exitCode === 0)) await waitUntilDeployed(team, sync);
    const canaries = listActionWrites(team, startedAt).filter(
      (write) => write === 'create deployments/checkout-canary',
    );
    const status = getStringAtPath(await sync.read(), 'status', 'sync', 'status');
    return `${status}; hooks: ${hooks.length}, canaries: ${canaries.length}`;
  };
  await team.measure('good', 'Synced; hooks: 1, canaries: 1', () => syncTag('2.0', 1));
  await expectStableTag(team, '2.0');
  await team.measure('bad', 'OutOfSync; hooks: 3, canaries: 1', () => syncTag('3.0-bad', HOOKS_OF_BAD_VERSION));
  const refusals = hooks.map(({ stdout, stderr }) => `${stdout}${stderr}`.includes('Reason code already-failed'));
  team.expect('each repeated hook is refused as already-failed', refusals, [false, true, true]);
  await expectStableTag(team, '2.0');
  expectNothingPruned(team, sync);
};
