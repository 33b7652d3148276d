// Octokit uses undici's `fetch`, which has one connection pool for the whole process. Here each run gets its own pool,
// which ends with the run.
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { Agent, type Dispatcher, fetch, setGlobalDispatcher } from 'undici';
import type { installVirtualNetwork } from './network.ts';
import { ownerStorage, type RunOwner } from './owner.ts';

type Connect = ReturnType<typeof installVirtualNetwork>['connect'];

const createInMemoryAgent = (connect: Connect): Agent =>
  new Agent({
    connect: ({ hostname, port }, done) => {
      const socket = connect({ host: hostname, port: port || 80 });
      // The cast is safe, because undici only uses the parts of net.Socket that HTTP needs.
      socket.once('connect', () => done(null, socket as unknown as Parameters<typeof done>[1] & object));
      socket.once('error', (error) => done(error, null));
    },
  });

/**
 * Makes one real request before time becomes virtual, because another thread compiles undici's WebAssembly parser in
 * real time.
 */
export const warmUpFetch = async (): Promise<void> => {
  const server = http.createServer((_request, response) => response.end());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const dispatcher = new Agent();
  await (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, { dispatcher })).text();
  await dispatcher.close();
  await new Promise((resolve) => server.close(resolve));
};

export const installInMemoryFetch = (connect: Connect): void => {
  const agents = new WeakMap<RunOwner, Agent>();
  const defaultAgent = createInMemoryAgent(connect);
  const getAgent = (owner: RunOwner | undefined): Agent => {
    if (owner === undefined) return defaultAgent;
    const agent = agents.get(owner) ?? createInMemoryAgent(connect);
    agents.set(owner, agent);
    return agent;
  };
  const perRunDispatcher: Pick<Dispatcher, 'dispatch'> = {
    dispatch: (options, handler) => getAgent(ownerStorage.getStore()).dispatch(options, handler),
  };
  setGlobalDispatcher(perRunDispatcher as Dispatcher);
  // Tests call Node's own `fetch`, which is a later undici and ignores this dispatcher.
  globalThis.fetch = fetch as typeof globalThis.fetch;
};
