import http2 from 'node:http2';
import type { Socket } from 'node:net';
import { drawRequestOutcome, type FarmPod, type FarmPods, type PodConnection, recordPodRequest } from './pods.ts';
import type { LogFarmRequest } from './request-log.ts';

/** The gRPC status codes are listed at https://github.com/grpc/grpc/blob/master/doc/statuscodes.md */
const OK = { status: '0', name: 'OK' } as const;
const INTERNAL = { status: '13', name: 'Internal' } as const;
/** An empty, uncompressed gRPC message: one flag byte and four length bytes. */
const EMPTY_MESSAGE = Buffer.alloc(5);

const respondToGrpcCall = (pod: FarmPod, stream: http2.ServerHttp2Stream, log: LogFarmRequest): void => {
  const { fails, ms } = drawRequestOutcome(pod);
  const code = fails ? INTERNAL : OK;
  log(pod, {}, fails ? 500 : 200, ms);
  const send = (): void => {
    if (stream.destroyed) return;
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': code.status }));
    stream.respond(
      {
        ':status': 200,
        'content-type': 'application/grpc',
        'x-version': pod.identity.version,
        'x-pod': pod.identity.pod,
      },
      { waitForTrailers: true },
    );
    stream.end(code === OK ? EMPTY_MESSAGE : undefined);
    recordPodRequest(pod.grpc, code.name, ms);
  };
  setTimeout(send, ms);
};

/** Creates the server that responds to the gRPC calls of all fake pods, over cleartext HTTP/2. */
export const createFarmGrpcServer = (pods: FarmPods, log: LogFarmRequest): http2.Http2Server => {
  const podBySession = new WeakMap<http2.Http2Session, FarmPod>();
  const server = http2.createServer();
  server.prependListener('connection', (socket: Socket) => {
    const pod = pods.at(socket.localAddress);
    socket.on('error', () => {});
    if (!pod?.running || pod.stopped) socket.resetAndDestroy();
  });
  server.on('session', (session) => {
    const pod = pods.at(session.socket.localAddress);
    if (!pod || pod.stopped) {
      session.destroy();
      return;
    }
    podBySession.set(session, pod);
    const connection: PodConnection = { finish: () => session.close(), reset: () => session.destroy() };
    pod.connections.add(connection);
    session.on('close', () => pod.connections.delete(connection));
    session.on('error', () => {});
  });
  server.on('stream', (stream) => {
    const pod = stream.session && podBySession.get(stream.session);
    stream.on('error', () => {});
    stream.resume();
    if (pod) respondToGrpcCall(pod, stream, log);
    else stream.close(http2.constants.NGHTTP2_REFUSED_STREAM);
  });
  server.on('sessionError', () => {});
  return server;
};
