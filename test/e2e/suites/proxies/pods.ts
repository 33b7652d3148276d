import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { type AddressInfo, createServer, type Server } from 'node:net';
import type { TLSSocket } from 'node:tls';

/** What a Service leads to. */
export interface Pod {
  readonly name: string;
  readonly service: string;
  readonly port: number;
}

/** The pods' own certificate: which CA has to know it, and for which name, is the router's business. */
export interface KeyPair {
  readonly key: string;
  readonly cert: string;
}

export interface Pods {
  readonly all: readonly Pod[];
  of(service: string): readonly Pod[];
  end(): void;
}

const nameOf = ({ socket }: http.IncomingMessage): string => {
  const { servername } = socket as Partial<TLSSocket>;
  return servername ? servername : '';
};

/** Tells what came, so that whoever asked sees what the router made of it. */
const answer =
  (service: string, pod: string) =>
  (request: http.IncomingMessage, response: http.ServerResponse): void => {
    let bytes = 0;
    request.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
    });
    request.on('end', () => {
      const { method, url, headers } = request;
      const body = JSON.stringify({ method, url, headers, bytes, tlsName: nameOf(request) });
      response.writeHead(200, {
        'content-type': 'application/json',
        'content-length': Buffer.byteLength(body),
        'x-service': service,
        'x-pod': pod,
        'x-powered-by': 'shop',
      });
      response.end(body);
    });
  };

const serverOf = (service: string, pod: string, keys: KeyPair | undefined): Server => {
  const server =
    keys === undefined ? http.createServer(answer(service, pod)) : https.createServer(keys, answer(service, pod));
  server.keepAliveTimeout = 120_000; // Longer than any proxy's: none may find a connection closed under a request.
  return server;
};

/** A port that nobody has now. */
export const freePort = async (): Promise<number> => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, 'close');
  return port;
};

/** `counts`: how many pods each Service has. */
export const startPods = async (counts: Readonly<Record<string, number>>, keys?: KeyPair): Promise<Pods> => {
  const names = Object.entries(counts).flatMap(([service, count]) =>
    Array.from({ length: count }, (_, index) => ({ service, name: `${service}-${index}` })),
  );
  const servers = names.map(({ service, name }) => serverOf(service, name, keys).listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  const all = names.map((pod, index) => ({ ...pod, port: ports[index] ?? 0 }));
  return {
    all,
    of: (service) => all.filter((pod) => pod.service === service),
    end: () => {
      for (const server of servers) {
        server.close();
        (server as http.Server).closeAllConnections();
      }
    },
  };
};
