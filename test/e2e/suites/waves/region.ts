// Runs one more cluster: a stack in its own Linux namespaces, with a shop under load. No network connects the stacks,
// so it takes commands on one Unix socket, and reaches the mock GitHub through another.
//
// Usage: node test/e2e/suites/waves/region.ts SOCKET GITHUB-SOCKET SEED

import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { json } from 'node:stream/consumers';
import { type ActionInputs, formatLogTail, type RunningAction, startAction } from '../../harness/action.ts';
import { readAuditEvents } from '../../harness/audit.ts';
import type { E2eCase } from '../../harness/case.ts';
import { createResultRecorder } from '../../harness/claims.ts';
import { getStringAtPath } from '../../harness/json.ts';
import { apiPaths, createE2eKubeClient } from '../../harness/kube.ts';
import { APP_NAME, withWatchedCase } from '../../harness/scene.ts';
import type { SuiteContext } from '../../harness/shop.ts';
import { enterLinuxNamespace } from '../../stack/namespace.ts';
import { startStack } from '../../stack/stack.ts';

export interface RegionApi {
  run(job: {
    readonly inputs: ActionInputs;
    readonly commit: string;
  }): Promise<{ code: number; outputs: ActionInputs; tail: string }>;
  cancel(nothing: null): Promise<null>;
  facts(nothing: null): Promise<RegionStats>;
}

export interface RegionStats {
  /** The UID of the kube-system namespace, which identifies the cluster. */
  readonly uid: string;
  /** The image tags of all of the shop's Deployments. */
  readonly versions: string;
  /** The number of API requests that the action has made so far. */
  readonly requests: number;
  readonly sent: number;
  /** The number of failed user requests, not counting those that a bad version failed. */
  readonly lost: number;
}

const GITHUB_PORT = 7070;

const collectRegionStats = async ({ kube, stack }: SuiteContext, { shop, traffic }: E2eCase): Promise<RegionStats> => ({
  uid: getStringAtPath(await kube.get(`${apiPaths.namespaces()}/kube-system`), 'metadata', 'uid'),
  versions: (await kube.list(apiPaths.deployments(shop.namespace)))
    .map(
      (deployment) =>
        getStringAtPath(deployment, 'spec', 'template', 'spec', 'containers', 0, 'image').split(`${APP_NAME}:`)[1],
    )
    .join(' and '),
  requests: readAuditEvents(stack.auditLog, shop.user).length,
  sent: traffic.answers.length,
  lost: traffic.answers.filter(({ code, version }) => code !== 200 && !version?.includes('bad')).length,
});

const createRegionApi = (context: SuiteContext, opened: E2eCase): RegionApi => {
  let running: RunningAction | null = null;
  return {
    run: async ({ inputs, commit }) => {
      const startStep = (state: ActionInputs | null): RunningAction =>
        startAction({ ...inputs, kubeconfig: opened.shop.kubeconfig }, context.github.url, state, {
          GITHUB_SHA: commit,
        });
      running = startStep(null);
      const main = await running.done;
      running = null;
      const post = await startStep(main.state).done;
      return { code: main.exitCode, outputs: { ...main.outputs, ...post.outputs }, tail: formatLogTail(main) };
    },
    cancel: async () => {
      await running?.cancel();
      return null;
    },
    facts: () => collectRegionStats(context, opened),
  };
};

/** Creates a server that forwards each connection to `target`. */
export const createSocketRelay = (target: net.NetConnectOpts): net.Server =>
  net.createServer((incoming) => {
    const outgoing = net.connect(target);
    incoming.on('error', () => outgoing.destroy()).pipe(outgoing);
    outgoing.on('error', () => incoming.destroy()).pipe(incoming);
  });

const serveRegion = async ([socket = '', path = '', seed = '']: readonly string[]): Promise<void> => {
  const stack = await startStack(seed);
  createSocketRelay({ path }).listen(GITHUB_PORT, '127.0.0.1');
  const github = { url: `http://127.0.0.1:${GITHUB_PORT}`, requests: [], stop: () => undefined };
  const [kube, claims] = [
    createE2eKubeClient(stack.certificate, stack.token),
    createResultRecorder(console.error).of('region'),
  ];
  const context: SuiteContext = { stack, kube, github, claims, seed, full: false, only: [], opened: new Set() };
  await withWatchedCase(context, 'shop', async ({ opened }) => {
    const api = createRegionApi(context, opened);
    const server = http.createServer(async (request, response) => {
      const handler = api[request.url?.slice(1) as keyof RegionApi];
      response.end(JSON.stringify(await handler((await json(request)) as never)));
    });
    server.listen(socket, () => console.log('ready'));
    await once(process.stdin.resume(), 'end');
  });
  await stack.stop({ keepLogs: false });
  process.exit(0);
};

if (import.meta.main && enterLinuxNamespace(import.meta.filename)) await serveRegion(process.argv.slice(2));
