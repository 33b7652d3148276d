// Octokit's `fetch` is undici's, with one pool of connections for the whole process: here each run has its own, which ends
// with it.
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { Agent, type Dispatcher, fetch, setGlobalDispatcher } from 'undici';
import { type Owner, owners } from './owner.ts';
import type { installWire } from './wire.ts';

type Connect = ReturnType<typeof installWire>['connect'];

const createAgent = (connect: Connect): Agent =>
  new Agent({
    connect: ({ hostname, port }, done) => {
      const socket = connect({ host: hostname, port: port || 80 });
      // It asks for what a net.Socket has that HTTP needs, and no more.
      socket.once('connect', () => done(null, socket as unknown as Parameters<typeof done>[1] & object));
      socket.once('error', (error) => done(error, null));
    },
  });

/** Its parser is WebAssembly, which another thread compiles in real time: before time is virtual, with one real request. */
export const warmUpFetch = async (): Promise<void> => {
  const server = http.createServer((_request, response) => response.end());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const dispatcher = new Agent();
  await (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, { dispatcher })).text();
  await dispatcher.close();
  await new Promise((resolve) => server.close(resolve));
};

export const installFetch = (connect: Connect): void => {
  const agents = new WeakMap<Owner, Agent>();
  const ours = createAgent(connect);
  const agentOf = (owner: Owner | undefined): Agent => {
    if (owner === undefined) return ours;
    const agent = agents.get(owner) ?? createAgent(connect);
    agents.set(owner, agent);
    return agent;
  };
  const perRun: Pick<Dispatcher, 'dispatch'> = {
    dispatch: (options, handler) => agentOf(owners.getStore()).dispatch(options, handler),
  };
  setGlobalDispatcher(perRun as Dispatcher);
};
