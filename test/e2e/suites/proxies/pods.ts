import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { type AddressInfo, createServer, type Server } from 'node:net';
import type { TLSSocket } from 'node:tls';

/** A local HTTP server that acts as one pod of a Service. */
export interface EchoPod {
  readonly name: string;
  readonly service: string;
  readonly port: number;
}

/** A TLS key and certificate. The router's configuration decides which CA and host name it verifies. */
export interface TlsKeyPair {
  readonly key: string;
  readonly cert: string;
}

export interface EchoPods {
  readonly all: readonly EchoPod[];
  of(service: string): readonly EchoPod[];
  end(): void;
}

const getTlsServerName = ({ socket }: http.IncomingMessage): string => {
  const { servername } = socket as Partial<TLSSocket>;
  return servername ? servername : '';
};

/** Echoes the request in the response, so that the client sees how the router changed it. */
const createEchoHandler =
  (service: string, pod: string) =>
  (request: http.IncomingMessage, response: http.ServerResponse): void => {
    let bytes = 0;
    request.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
    });
    request.on('end', () => {
      const { method, url, headers } = request;
      const body = JSON.stringify({ method, url, headers, bytes, tlsName: getTlsServerName(request) });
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

const createEchoServer = (service: string, pod: string, keys: TlsKeyPair | undefined): Server => {
  const server =
    keys === undefined
      ? http.createServer(createEchoHandler(service, pod))
      : https.createServer(keys, createEchoHandler(service, pod));
  server.keepAliveTimeout = 120_000; // This timeout is longer than any proxy's, so that no connection closes during a request.
  return server;
};

/** Returns a port that is not in use at the moment. */
export const findFreeLoopbackPort = async (): Promise<number> => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, 'close');
  return port;
};

/** `counts` is the number of pods for each Service. */
export const startEchoPods = async (counts: Readonly<Record<string, number>>, keys?: TlsKeyPair): Promise<EchoPods> => {
  const names = Object.entries(counts).flatMap(([service, count]) =>
    Array.from({ length: count }, (_, index) => ({ service, name: `${service}-${index}` })),
  );
  const servers = names.map(({ service, name }) => createEchoServer(service, name, keys).listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  const pods = names.map((pod, index) => ({ ...pod, port: ports[index] ?? 0 }));
  return {
    all: pods,
    of: (service) => pods.filter((pod) => pod.service === service),
    end: () => {
      for (const server of servers) {
        server.close();
        (server as http.Server).closeAllConnections();
      }
    },
  };
};
