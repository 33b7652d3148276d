// Connects Node's HTTP clients and servers in memory. No real socket is opened, whatever the address.
import dns from 'node:dns';
import http from 'node:http';
import https from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import { isIP, type LookupFunction } from 'node:net';
import { type ConnectToServer, createInMemoryRequest, type Destroyable } from './exchange.ts';
import { ownerStorage, type RunOwner, runAsOwner, runWithoutOwner } from './owner.ts';
import { parseHttpRequestArgs } from './request-args.ts';
import { createFailedSocket, createSocketPair, type MemorySocket, type VirtualLink } from './socket.ts';
import type { VirtualTime } from './time.ts';

export interface VirtualNetwork {
  /**
   * Returns the one-way latency in ms. It is at least 1, so that data never arrives in the instant in which it is sent.
   */
  latency: () => number;
  /** Drops all servers and connections, and resets the latency and the port numbering. */
  restart(): void;
}

interface Endpoint {
  readonly host?: string | null | undefined;
  readonly hostname?: string | null | undefined;
  readonly port?: number | string | null | undefined;
  readonly lookup?: LookupFunction | undefined;
}

type Connect = (options: Endpoint) => MemorySocket;

const FIRST_PORT = 40_000;
const LOOPBACK = /^(127\.\d+\.\d+\.\d+|::1)$/;

const getMinLatencyMs = (): number => 1;

const buildSystemError = (code: string, message: string): Error => Object.assign(new Error(`${message}`), { code });

const buildHostNotFoundError = (host: string): Error => buildSystemError('ENOTFOUND', `getaddrinfo ENOTFOUND ${host}`);

/** Resolves only `localhost`. Any other name fails with ENOTFOUND. */
const lookUpLocalhostOnly: LookupFunction = (host, options, done) => {
  process.nextTick(() => {
    if (host !== 'localhost') done(buildHostNotFoundError(host), '', 0);
    else if (options.all === true) done(null, [{ address: '127.0.0.1', family: 4 }]);
    else done(null, '127.0.0.1', 4);
  });
};

/** Resolves a host name to an address, with the resolver that the caller supplies. */
const resolveHostAddress = (
  host: string,
  resolver: LookupFunction,
  done: (error: Error | null, address: string) => void,
): void => {
  if (isIP(host) !== 0) done(null, host);
  else
    resolver(host, { all: true }, (error, addresses) => {
      const [first] = typeof addresses === 'string' ? [{ address: addresses }] : (addresses ?? []);
      done(error, first?.address ?? '');
    });
};

/** Each server's unfinished responses to requests that were made without a socket. */
const openResponsesByServer = new WeakMap<http.Server, Set<Destroyable>>();

const getOpenResponses = (server: http.Server): Set<Destroyable> => {
  const responses = openResponsesByServer.get(server) ?? new Set<Destroyable>();
  openResponsesByServer.set(server, responses);
  return responses;
};

/**
 * Makes `listen` register a server in memory instead of binding a port. A server's work does not belong to the run that
 * calls it.
 */
const patchHttpServers = (servers: Map<number, http.Server>, nextPort: () => number): void => {
  const ports = new WeakMap<http.Server, number>();
  const { address, close } = http.Server.prototype;
  Object.assign(http.Server.prototype, {
    listen(this: http.Server, requestedPort: number, _host: string, ready?: () => void) {
      const port = requestedPort === 0 ? nextPort() : requestedPort;
      servers.set(port, this);
      ports.set(this, port);
      // Sets the Date header from virtual time, because Node would use the real date.
      this.prependListener('request', (_request, response) => {
        response.setHeader('date', new Date().toUTCString());
      });
      if (ready !== undefined) process.nextTick(ready);
      return this;
    },
    address(this: http.Server) {
      const port = ports.get(this);
      return port === undefined ? address.call(this) : { address: '127.0.0.1', family: 'IPv4', port };
    },
    close(this: http.Server, done?: () => void) {
      const port = ports.get(this);
      if (port === undefined) return close.call(this, done);
      servers.delete(port);
      this.closeAllConnections();
      for (const response of getOpenResponses(this)) response.destroy();
      if (done !== undefined) process.nextTick(done);
      return this;
    },
  });
};

type FindServer = (
  to: Endpoint,
  owner: RunOwner | undefined,
  done: (target: http.Server | Error | null) => void,
) => void;

/**
 * Finds the server at an address. The callback gets an error if there is none, and null if the calling run has died.
 */
const createServerFinder =
  (servers: ReadonlyMap<number, http.Server>): FindServer =>
  (to, owner, done) => {
    const port = Number(to.port ?? 80);
    resolveHostAddress(to.host ?? to.hostname ?? 'localhost', to.lookup ?? dns.lookup, (error, address) => {
      const server = LOOPBACK.test(address) ? servers.get(port) : undefined;
      if (error !== null) done(error);
      else if (owner?.isDead() === true) done(null);
      else done(server ?? buildSystemError('ECONNREFUSED', `connect ECONNREFUSED ${address}:${port}`));
    });
  };

type CreateLink = (owner: RunOwner | undefined) => VirtualLink;

const createSocketConnector =
  (openConnections: Set<Destroyable>, findServer: FindServer, createLink: CreateLink): Connect =>
  (to) => {
    const owner = ownerStorage.getStore();
    const [client, serverSide] = createSocketPair(createLink(owner));
    for (const connections of [openConnections, owner?.connections]) {
      connections?.add(client);
      client.once('close', () => connections?.delete(client));
    }
    process.nextTick(() =>
      findServer(to, owner, (target) => {
        if (target === null || target instanceof Error) return void client.destroy(target ?? undefined);
        runWithoutOwner(() => target.emit('connection', serverSide));
        client.connected();
      }),
    );
    return client;
  };

type Request = (...args: readonly unknown[]) => http.ClientRequest;

/** Replaces `http.request`. A request that does not need a socket is passed to the server directly. */
const createRequestFunction =
  (openConnections: Set<Destroyable>, findServer: FindServer, createLink: CreateLink, realRequest: Request): Request =>
  (...args) => {
    const parsed = parseHttpRequestArgs(args);
    if (parsed === null) return realRequest(...args);
    const owner = ownerStorage.getStore();
    const clients = owner === undefined ? [openConnections] : [openConnections, owner.connections];
    const find: ConnectToServer = (to, done) =>
      findServer(to, owner, (target) => {
        if (target instanceof Error) done(target);
        else if (target !== null)
          done({ line: createLink(owner), server: target, clients, serving: getOpenResponses(target) });
      });
    const request = createInMemoryRequest(parsed, find);
    const callback = args.at(-1);
    if (typeof callback === 'function') request.once('response', callback as (answer: http.IncomingMessage) => void);
    return request;
  };

export const installVirtualNetwork = (time: VirtualTime): VirtualNetwork & { readonly connect: Connect } => {
  const servers = new Map<number, http.Server>();
  const openConnections = new Set<Destroyable>();
  const state = { port: FIRST_PORT, start: 0 };
  const network = {
    latency: getMinLatencyMs,
    restart: (): void => {
      // Invalidates the old connections, so that data that they send while closing neither reaches the next sandbox nor
      // uses its random numbers.
      state.start += 1;
      // A client may keep connections for reuse, and the next server gets the same address.
      for (const connection of openConnections) connection.destroy();
      openConnections.clear();
      servers.clear();
      state.port = FIRST_PORT;
      network.latency = getMinLatencyMs;
    },
  };
  patchHttpServers(servers, () => {
    state.port += 1;
    return state.port;
  });
  const createLink: CreateLink = (owner) => {
    const { start } = state;
    return {
      deliver: (ms, callback) => {
        if (start === state.start) runWithoutOwner(() => time.after(ms, callback));
      },
      now: time.now,
      latency: () => (start === state.start ? network.latency() : 1),
      as: (callback) => runAsOwner(owner, callback),
    };
  };
  const findServer = createServerFinder(servers);
  const connect = createSocketConnector(openConnections, findServer, createLink);
  Object.assign(http.Agent.prototype, { createConnection: connect });
  Object.assign(http, {
    request: createRequestFunction(openConnections, findServer, createLink, http.request as Request),
  });
  Object.assign(https.Agent.prototype, {
    createConnection: ({ host }: Endpoint) => createFailedSocket(buildHostNotFoundError(host ?? 'localhost')),
  });
  Object.assign(dns, { lookup: lookUpLocalhostOnly });
  syncBuiltinESMExports();
  return Object.assign(network, { connect });
};
