import fs from 'node:fs';
import http from 'node:http';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import tls from 'node:tls';
import { type Connection, nextOutcome, type Pod, type Pods, record } from './pods.ts';

interface Open extends Connection {
  readonly pod: Pod;
  busy: number;
}

/** As a worker does that crashes after its headers. */
const cutOff = (response: http.ServerResponse): void => {
  response.writeHead(200, { 'content-type': 'application/json', 'content-length': 200 });
  response.write('{', () => response.destroy());
};

const answer = (open: Open, response: http.ServerResponse): void => {
  const { pod } = open;
  const { fails, ms } = nextOutcome(pod);
  const code = fails ? 500 : 200;
  const send = (): void => {
    response.writeHead(code, {
      'content-type': 'application/json',
      'x-version': pod.identity.version,
      'x-pod': pod.identity.pod,
      ...(pod.draining && { connection: 'close' }), // A draining server sends its clients away.
    });
    response.end(JSON.stringify(pod.identity));
    record(pod.http, String(code), ms);
  };
  setTimeout(fails && pod.behaviour.cutsOff ? () => cutOff(response) : send, ms);
};

/** As nobody answers for a pod that is gone. Under TLS there is no way to reset. */
const hangUp = (socket: Socket): void => {
  if (socket instanceof tls.TLSSocket) socket.destroy();
  else socket.resetAndDestroy();
};

/** Answers for every pod on the pod's own address. */
export const createHttpServer = (pods: Pods): http.Server => {
  const connections = new WeakMap<Socket, Open>();
  const server = http.createServer((incoming, response) => {
    const open = connections.get(incoming.socket);
    if (!open || open.pod.stopped) {
      incoming.socket.destroy();
      return;
    }
    open.busy += 1;
    incoming.resume();
    answer(open, response);
    response.on('close', () => {
      open.busy -= 1;
      if (open.pod.stopped) open.finish();
    });
  });
  // Longer than any client keeps an idle connection: a server that hangs up first races with requests.
  server.keepAliveTimeout = 600_000;
  server.on('connection', (socket: Socket) => {
    const pod = pods.at(socket.localAddress);
    if (!pod?.running || pod.stopped) {
      hangUp(socket);
      return;
    }
    const open: Open = {
      pod,
      busy: 0,
      finish: () => {
        if (open.busy === 0) socket.destroy();
      },
      reset: () => hangUp(socket),
    };
    connections.set(socket, open);
    pod.connections.add(open);
    socket.on('close', () => pod.connections.delete(open));
    socket.on('error', () => {}); // A client that hangs up is not the farm's problem.
  });
  return server;
};

/** The same behind TLS, with the API server's certificate: clients here look at no names. */
export const createTlsServer = (server: http.Server, certificates: string): tls.Server => {
  const [key, cert] = ['apiserver.key', 'apiserver.crt'].map((name) => fs.readFileSync(join(certificates, name)));
  const secure = tls.createServer({ key, cert }, (socket) => server.emit('connection', socket));
  secure.on('tlsClientError', () => {}); // A client that hangs up is not the farm's problem.
  return secure;
};
