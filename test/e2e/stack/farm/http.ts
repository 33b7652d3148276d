import fs from 'node:fs';
import http from 'node:http';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import tls from 'node:tls';
import { createFarmDelayLog, type LogFarmDelay } from './delays.ts';
import { drawRequestOutcome, type FarmPod, type FarmPods, type PodConnection, recordPodRequest } from './pods.ts';
import type { LogFarmRequest } from './request-log.ts';

interface HttpConnection extends PodConnection {
  readonly pod: FarmPod;
  busy: number;
}

/** Simulates a worker that crashes after it has sent the response headers. */
const sendTruncatedResponse = (response: http.ServerResponse): void => {
  response.writeHead(200, { 'content-type': 'application/json', 'content-length': 200 });
  response.write('{', () => response.destroy());
};

const respondToHttpRequest = (
  connection: HttpConnection,
  response: http.ServerResponse,
  log: LogFarmRequest,
  logDelay: LogFarmDelay,
): void => {
  const { pod } = connection;
  const arrivedAt = Date.now();
  if (pod.behaviour.hangs) {
    log(pod, response.req.headers, 0, 0);
    return;
  }
  const { fails, ms } = drawRequestOutcome(pod);
  let code = fails ? 500 : 200;
  if (pod.behaviour.findsNothing) code = 404;
  log(pod, response.req.headers, fails && pod.behaviour.cutsOff ? 0 : code, ms);
  const send = (): void => {
    response.writeHead(code, {
      'content-type': 'application/json',
      'x-version': pod.identity.version,
      'x-pod': pod.identity.pod,
      ...(pod.draining && { connection: 'close' }), // A draining server makes its clients reconnect.
    });
    response.end(JSON.stringify(pod.identity));
    recordPodRequest(pod.http, String(code), ms);
    logDelay(response.req.headers, arrivedAt, ms);
  };
  setTimeout(fails && pod.behaviour.cutsOff ? () => sendTruncatedResponse(response) : send, ms);
};

/** Simulates a pod that is gone. A TLS socket cannot be reset, so it is closed instead. */
const resetConnection = (socket: Socket): void => {
  if (socket instanceof tls.TLSSocket) socket.destroy();
  else socket.resetAndDestroy();
};

/** Creates the server that responds to the HTTP requests of all fake pods, each on its own IP. */
export const createFarmHttpServer = (pods: FarmPods, log: LogFarmRequest): http.Server => {
  const connections = new WeakMap<Socket, HttpConnection>();
  const logDelay = createFarmDelayLog();
  const server = http.createServer((incoming, response) => {
    const connection = connections.get(incoming.socket);
    if (!connection || connection.pod.stopped) {
      incoming.socket.destroy();
      return;
    }
    connection.busy += 1;
    incoming.resume();
    respondToHttpRequest(connection, response, log, logDelay);
    response.on('close', () => {
      connection.busy -= 1;
      if (connection.pod.stopped) connection.finish();
    });
  });
  // Exceeds every client's idle timeout, because a server that closes first races with new requests.
  server.keepAliveTimeout = 600_000;
  server.on('connection', (socket: Socket) => {
    const pod = pods.at(socket.localAddress);
    if (!pod?.running || pod.stopped) {
      resetConnection(socket);
      return;
    }
    const connection: HttpConnection = {
      pod,
      busy: 0,
      finish: () => {
        if (connection.busy === 0) socket.destroy();
      },
      reset: () => resetConnection(socket),
    };
    connections.set(socket, connection);
    pod.connections.add(connection);
    socket.on('close', () => pod.connections.delete(connection));
    socket.on('error', () => {}); // Client disconnects are expected.
  });
  return server;
};

/**
 * Puts the HTTP server behind TLS. It uses the API server's certificate, because the test clients do not verify host
 * names.
 */
export const createFarmTlsServer = (server: http.Server, certificates: string): tls.Server => {
  const [key, cert] = ['apiserver.key', 'apiserver.crt'].map((name) => fs.readFileSync(join(certificates, name)));
  const tlsServer = tls.createServer({ key, cert }, (socket) => server.emit('connection', socket));
  tlsServer.on('tlsClientError', () => {}); // Client disconnects are expected.
  return tlsServer;
};
