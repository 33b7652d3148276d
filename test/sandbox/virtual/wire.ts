// Node's own HTTP clients and servers, joined in memory: no socket is opened, whatever address somebody names.
import dns from 'node:dns';
import http from 'node:http';
import https from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import { isIP, type LookupFunction } from 'node:net';
import { readAsked } from './asked.ts';
import { createRequest, type Ending, type Find } from './exchange.ts';
import { as, asNobody, type Owner, owners } from './owner.ts';
import { failedSocket, type Line, type MemorySocket, socketPair } from './socket.ts';
import type { Time } from './time.ts';

export interface Wire {
  /** How long a piece takes one way, in ms. At least 1: what is sent is never there in the same instant. */
  latency: () => number;
  /** Forgets every server, connection and latency, and numbers ports from the beginning. */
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

const quickest = (): number => 1;

const failure = (code: string, message: string): Error => Object.assign(new Error(`${message}`), { code });

const notFound = (host: string): Error => failure('ENOTFOUND', `getaddrinfo ENOTFOUND ${host}`);

/** `localhost` is known; there is nobody to ask for another name. */
const lookup: LookupFunction = (host, options, done) => {
  process.nextTick(() => {
    if (host !== 'localhost') done(notFound(host), '', 0);
    else if (options.all === true) done(null, [{ address: '127.0.0.1', family: 4 }]);
    else done(null, '127.0.0.1', 4);
  });
};

/** The address behind a name, by whatever resolver the caller brought. */
const resolved = (host: string, ask: LookupFunction, done: (error: Error | null, address: string) => void): void => {
  if (isIP(host) !== 0) done(null, host);
  else
    ask(host, { all: true }, (error, found) => {
      const [first] = typeof found === 'string' ? [{ address: found }] : (found ?? []);
      done(error, first?.address ?? '');
    });
};

/** The requests that a server has not answered yet, without a connection of their own. */
const serving = new WeakMap<http.Server, Set<Ending>>();

const servedBy = (server: http.Server): Set<Ending> => {
  const all = serving.get(server) ?? new Set<Ending>();
  serving.set(server, all);
  return all;
};

/** A server listens by being known here; what it does is its own, whoever asks. */
const patchServers = (servers: Map<number, http.Server>, nextPort: () => number): void => {
  const ports = new WeakMap<http.Server, number>();
  const { address, close } = http.Server.prototype;
  Object.assign(http.Server.prototype, {
    listen(this: http.Server, wanted: number, _host: string, ready?: () => void) {
      const port = wanted === 0 ? nextPort() : wanted;
      servers.set(port, this);
      ports.set(this, port);
      // Node writes the real date into it.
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
      for (const one of servedBy(this)) one.destroy();
      if (done !== undefined) process.nextTick(done);
      return this;
    },
  });
};

type Reach = (to: Endpoint, owner: Owner | undefined, done: (found: http.Server | Error | null) => void) => void;

/** The server behind an address, or why there is none; null: who asks has died meanwhile. */
const reaching =
  (servers: ReadonlyMap<number, http.Server>): Reach =>
  (to, owner, done) => {
    const port = Number(to.port ?? 80);
    resolved(to.host ?? to.hostname ?? 'localhost', to.lookup ?? dns.lookup, (error, address) => {
      const server = LOOPBACK.test(address) ? servers.get(port) : undefined;
      if (error !== null) done(error);
      else if (owner?.isDead() === true) done(null);
      else done(server ?? failure('ECONNREFUSED', `connect ECONNREFUSED ${address}:${port}`));
    });
  };

type LineOf = (owner: Owner | undefined) => Line;

const connecting =
  (open: Set<Ending>, reach: Reach, lineOf: LineOf): Connect =>
  (to) => {
    const owner = owners.getStore();
    const [client, served] = socketPair(lineOf(owner));
    for (const all of [open, owner?.connections]) {
      all?.add(client);
      client.once('close', () => all?.delete(client));
    }
    process.nextTick(() =>
      reach(to, owner, (found) => {
        if (found === null || found instanceof Error) return void client.destroy(found ?? undefined);
        asNobody(() => found.emit('connection', served));
        client.connected();
      }),
    );
    return client;
  };

type Request = (...given: readonly unknown[]) => http.ClientRequest;

/** What needs no connection gets none. */
const requesting =
  (open: Set<Ending>, reach: Reach, lineOf: LineOf, real: Request): Request =>
  (...given) => {
    const asked = readAsked(given);
    if (asked === null) return real(...given);
    const owner = owners.getStore();
    const clients = owner === undefined ? [open] : [open, owner.connections];
    const find: Find = (to, done) =>
      reach(to, owner, (found) => {
        if (found instanceof Error) done(found);
        else if (found !== null) done({ line: lineOf(owner), server: found, clients, serving: servedBy(found) });
      });
    const request = createRequest(asked, find);
    const heard = given.at(-1);
    if (typeof heard === 'function') request.once('response', heard as (answer: http.IncomingMessage) => void);
    return request;
  };

export const installWire = (time: Time): Wire & { readonly connect: Connect } => {
  const servers = new Map<number, http.Server>();
  const open = new Set<Ending>();
  const state = { port: FIRST_PORT, start: 0 };
  const wire = {
    latency: quickest,
    restart: (): void => {
      // What they still send on their way out must not reach the next start, nor take any of its luck.
      state.start += 1;
      // Somebody may keep them for later, and the next server has the same address.
      for (const one of open) one.destroy();
      open.clear();
      servers.clear();
      state.port = FIRST_PORT;
      wire.latency = quickest;
    },
  };
  patchServers(servers, () => {
    state.port += 1;
    return state.port;
  });
  const lineOf: LineOf = (owner) => {
    const { start } = state;
    return {
      deliver: (ms, act) => {
        if (start === state.start) asNobody(() => time.after(ms, act));
      },
      now: time.now,
      latency: () => (start === state.start ? wire.latency() : 1),
      as: (act) => as(owner, act),
    };
  };
  const reach = reaching(servers);
  const connect = connecting(open, reach, lineOf);
  Object.assign(http.Agent.prototype, { createConnection: connect });
  Object.assign(http, { request: requesting(open, reach, lineOf, http.request as Request) });
  Object.assign(https.Agent.prototype, {
    createConnection: ({ host }: Endpoint) => failedSocket(notFound(host ?? 'localhost')),
  });
  Object.assign(dns, { lookup });
  syncBuiltinESMExports();
  return Object.assign(wire, { connect });
};
