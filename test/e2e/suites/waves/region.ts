// Runs one more cluster: a stack in its own Linux namespaces, with a shop under load. No network connects the stacks,
// so it takes commands on one Unix socket, and reaches the mock GitHub through another.
//
// Usage: node test/e2e/suites/waves/region.ts SOCKET GITHUB-SOCKET SEED

import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { json } from 'node:stream/consumers';
import { type Inputs, type RunningAction, startAction, tailOf } from '../../harness/action.ts';
import { auditOf } from '../../harness/audit.ts';
import type { Case } from '../../harness/case.ts';
import { createLedger } from '../../harness/claims.ts';
import { textAt } from '../../harness/json.ts';
import { createKube, paths } from '../../harness/kube.ts';
import { APP, inScene } from '../../harness/scene.ts';
import type { Context } from '../../harness/shop.ts';
import { enterNamespace } from '../../stack/namespace.ts';
import { startStack } from '../../stack/stack.ts';

export interface Orders {
  run(job: {
    readonly inputs: Inputs;
    readonly commit: string;
  }): Promise<{ code: number; outputs: Inputs; tail: string }>;
  cancel(nothing: null): Promise<null>;
  facts(nothing: null): Promise<Facts>;
}

export interface Facts {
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

const collectRegionStats = async ({ kube, stack }: Context, { shop, traffic }: Case): Promise<Facts> => ({
  uid: textAt(await kube.get(`${paths.namespaces()}/kube-system`), 'metadata', 'uid'),
  versions: (await kube.list(paths.deployments(shop.namespace)))
    .map((deployment) => textAt(deployment, 'spec', 'template', 'spec', 'containers', 0, 'image').split(`${APP}:`)[1])
    .join(' and '),
  requests: auditOf(stack.auditLog, shop.user).length,
  sent: traffic.answers.length,
  lost: traffic.answers.filter(({ code, version }) => code !== 200 && !version?.includes('bad')).length,
});

const createRegionApi = (context: Context, opened: Case): Orders => {
  let running: RunningAction | null = null;
  return {
    run: async ({ inputs, commit }) => {
      const startStep = (state: Inputs | null): RunningAction =>
        startAction({ ...inputs, kubeconfig: opened.shop.kubeconfig }, context.github.url, state, {
          GITHUB_SHA: commit,
        });
      running = startStep(null);
      const main = await running.done;
      running = null;
      const post = await startStep(main.state).done;
      return { code: main.exitCode, outputs: { ...main.outputs, ...post.outputs }, tail: tailOf(main) };
    },
    cancel: async () => {
      await running?.cancel();
      return null;
    },
    facts: () => collectRegionStats(context, opened),
  };
};

/** Creates a server that forwards each connection to `target`. */
export const relay = (target: net.NetConnectOpts): net.Server =>
  net.createServer((incoming) => {
    const outgoing = net.connect(target);
    incoming.on('error', () => outgoing.destroy()).pipe(outgoing);
    outgoing.on('error', () => incoming.destroy()).pipe(incoming);
  });

const serveRegion = async ([socket = '', path = '', seed = '']: readonly string[]): Promise<void> => {
  const stack = await startStack(seed);
  relay({ path }).listen(GITHUB_PORT, '127.0.0.1');
  const github = { url: `http://127.0.0.1:${GITHUB_PORT}`, requests: [], stop: () => undefined };
  const [kube, claims] = [createKube(stack.certificate, stack.token), createLedger(console.error).of('region')];
  const context: Context = { stack, kube, github, claims, seed, full: false, only: [], opened: new Set() };
  await inScene(context, 'shop', async ({ opened }) => {
    const api = createRegionApi(context, opened);
    const server = http.createServer(async (request, response) => {
      const handler = api[request.url?.slice(1) as keyof Orders];
      response.end(JSON.stringify(await handler((await json(request)) as never)));
    });
    server.listen(socket, () => console.log('ready'));
    await once(process.stdin.resume(), 'end');
  });
  await stack.stop({ keepLogs: false });
  process.exit(0);
};

if (import.meta.main && enterNamespace(import.meta.filename)) await serveRegion(process.argv.slice(2));
